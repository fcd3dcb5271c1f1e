import { type MakeGuard } from './guard.js';
export declare const guardCheckouts: MakeGuard;

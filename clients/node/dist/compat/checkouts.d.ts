import { type MakeGuard } from '../branch/guards/guard.js';
export declare const guardCheckouts: MakeGuard;

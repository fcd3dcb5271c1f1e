import { BranchSteps, type BranchStatements } from '../generated/messages.js';
export declare function legacySteps(gid: string, kind: string, given: BranchStatements): BranchSteps;

import { type Framework, type Participant } from './frameworks.js';
/** Makes the savepoints of its transaction object cover all databases. */
export declare const withSavepoints: (participant: Participant) => Participant;
export declare const isIntercepted: (source: object, { kind, inTransaction }: Framework) => boolean;
export declare function intercept(source: object, framework: Framework): void;

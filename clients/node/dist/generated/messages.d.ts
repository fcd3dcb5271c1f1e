import { Message, type Integer64, type Method } from '../wire/codec.js';
export interface StatusDetailsAny {
    typeUrl: string;
    value: Buffer;
}
export declare const StatusDetailsAny: Message<StatusDetailsAny>;
export interface StatusDetails {
    code: number;
    message: string;
    details: StatusDetailsAny[];
}
export declare const StatusDetails: Message<StatusDetails>;
export declare const ReasonNames: readonly ['UNSPECIFIED', 'NOT_LEADER', 'FOREIGN_GTRID', 'LIMIT', 'BRANCH_LOST', 'NOT_ACTIVE', 'SEQUENCE_GAP', 'UNKNOWN_RESOURCE', 'KEY_IN_USE', 'DATABASE', 'LOCK_LOST'];
export type Reason = (typeof ReasonNames)[number];
export interface ErrorDetail {
    reason: Reason;
    retryDelayMs: number;
    leader: string;
    gtrid: string;
}
export declare const ErrorDetail: Message<ErrorDetail>;
export interface DirectError {
    code: number;
    message: Buffer;
    details: Buffer;
}
export declare const DirectError: Message<DirectError>;
export declare const FinisherNames: readonly ['UNSPECIFIED', 'AGENT', 'APP'];
export type Finisher = (typeof FinisherNames)[number];
export interface AppHeld {
    connectionId: string;
    finisher: Finisher;
    ageMs: number;
    mark: string;
    tells: boolean;
    plans: boolean;
    promoted: boolean;
    localName: string;
    evidence: string;
    positions: boolean;
    proofs: boolean;
    templates: boolean;
    knownTemplates: Buffer;
}
export declare const AppHeld: Message<AppHeld>;
export interface BranchRequest {
    resource: string;
    appHeld?: AppHeld;
}
export declare const BranchRequest: Message<BranchRequest>;
export declare const ProtocolNames: readonly ['UNSPECIFIED', 'TWO_PHASE', 'THREE_PHASE', 'PARALLEL'];
export type Protocol = (typeof ProtocolNames)[number];
export declare const TransactionIsolationNames: readonly ['UNSPECIFIED', 'SERIALIZABLE', 'SNAPSHOT'];
export type TransactionIsolation = (typeof TransactionIsolationNames)[number];
export interface BeginRequest {
    timeoutMs: number;
    clientKey: string;
    label: string;
    branches: BranchRequest[];
    finished: string[];
    protocol: Protocol;
    client: Integer64;
    onePhase: boolean;
    isolation: TransactionIsolation;
    service: string;
}
export declare const BeginRequest: Message<BeginRequest>;
export declare const AcknowledgementNames: readonly ['UNSPECIFIED', 'DECIDED', 'APPLIED'];
export type Acknowledgement = (typeof AcknowledgementNames)[number];
export interface Ticket {
    gid: string;
    agentIncarnation: Integer64;
    evidence: string;
    readOnly: boolean;
    position: string;
}
export declare const Ticket: Message<Ticket>;
export declare const LocalCommitNames: readonly ['UNSPECIFIED', 'WANTED', 'SENT', 'NEVER'];
export type LocalCommit = (typeof LocalCommitNames)[number];
export interface CallAccount {
    receipts: string[];
    acknowledged: string[];
    unanswered: boolean;
}
export declare const CallAccount: Message<CallAccount>;
export interface CommitRequest {
    gtrid: string;
    acknowledgement: Acknowledgement;
    tickets: Ticket[];
    finished: string[];
    next?: BeginRequest;
    localCommit: LocalCommit;
    token: string;
    account?: CallAccount;
    sealOnly: boolean;
}
export declare const CommitRequest: Message<CommitRequest>;
export interface RollbackRequest {
    gtrid: string;
    token: string;
    localCommit: LocalCommit;
}
export declare const RollbackRequest: Message<RollbackRequest>;
export interface GetRequest {
    gtrid: string;
    missing: string[];
}
export declare const GetRequest: Message<GetRequest>;
export interface ReportFinishedRequest {
    gids: string[];
    unused: string[];
    leaving: Integer64;
}
export declare const ReportFinishedRequest: Message<ReportFinishedRequest>;
export interface LockOwner {
    client: Integer64;
    number: Integer64;
    gtrid: string;
}
export declare const LockOwner: Message<LockOwner>;
export interface AcquireLockRequest {
    name: string;
    owner?: LockOwner;
    shared: boolean;
    waitMs: number;
    label: string;
    transactionToken: string;
    confirmsGrant: boolean;
}
export declare const AcquireLockRequest: Message<AcquireLockRequest>;
export interface ReleaseLockRequest {
    name: string;
    owner?: LockOwner;
}
export declare const ReleaseLockRequest: Message<ReleaseLockRequest>;
export interface RenewLeaseRequest {
    client: Integer64;
}
export declare const RenewLeaseRequest: Message<RenewLeaseRequest>;
export interface Parking {
    id: string;
    server: string;
    process: string;
}
export declare const Parking: Message<Parking>;
export interface StartJoinRequest {
    gtrid: string;
    joinId: string;
    key: string;
    fingerprint: string;
    label: string;
    openEndedClient: Integer64;
    token: string;
    service: string;
    resources: string[];
    callId: string;
    parking?: Parking;
}
export declare const StartJoinRequest: Message<StartJoinRequest>;
export declare const BranchCauseNames: readonly ['UNSPECIFIED', 'STATEMENT_FAILED', 'DEADLOCK', 'SERIALIZATION', 'LOCK_TIMEOUT', 'TRANSACTION_FAILED', 'READ_ONLY_VIOLATION', 'NOT_PREPARABLE', 'PREPARED_LIMIT', 'DUPLICATE_GID', 'PERMISSION', 'CONNECTION_LOST', 'UNAVAILABLE', 'NOT_PRIMARY', 'CONFIGURATION', 'MISUSE', 'STATEMENT_RUNNING', 'UNKNOWN_BRANCH', 'NOT_PREPARED', 'WRONG_DATABASE'];
export type BranchCause = (typeof BranchCauseNames)[number];
export interface JoinFailure {
    message: string;
    branchCause: BranchCause;
    databaseCode: string;
    resource: string;
    undone: boolean;
}
export declare const JoinFailure: Message<JoinFailure>;
export interface FinishJoinRequest {
    gtrid: string;
    joinId: string;
    result: Buffer;
    resultDropped: boolean;
    failure?: JoinFailure;
    token: string;
    tickets: Ticket[];
    released: string[];
    noEffects: boolean;
    parked: string[];
    account?: CallAccount;
}
export declare const FinishJoinRequest: Message<FinishJoinRequest>;
export interface AwaitJoinRequest {
    gtrid: string;
    waitMs: number;
    released: string[];
    token: string;
    parkingId: string;
    joinId: string;
}
export declare const AwaitJoinRequest: Message<AwaitJoinRequest>;
export interface AddBranchRequest {
    gtrid: string;
    branch?: BranchRequest;
    openId: string;
    joinId: string;
    token: string;
}
export declare const AddBranchRequest: Message<AddBranchRequest>;
export interface ClientCall {
    id: Integer64;
    begin?: BeginRequest;
    commit?: CommitRequest;
    rollback?: RollbackRequest;
    get?: GetRequest;
    reportFinished?: ReportFinishedRequest;
    acquireLock?: AcquireLockRequest;
    releaseLock?: ReleaseLockRequest;
    renewLease?: RenewLeaseRequest;
    startJoin?: StartJoinRequest;
    finishJoin?: FinishJoinRequest;
    awaitJoin?: AwaitJoinRequest;
    addBranch?: AddBranchRequest;
}
export declare const ClientCall: Message<ClientCall>;
export declare const OutcomeNames: readonly ['UNSPECIFIED', 'COMMITTED', 'ABORTED', 'UNKNOWN', 'EXPIRED'];
export type Outcome = (typeof OutcomeNames)[number];
export interface BranchSteps {
    serializable: boolean;
    tiedToSession: boolean;
    commit: string[];
    rollback: string[];
    prepareUnmarked: string[];
    otherSessionToken: string;
    promote: string[];
    position: string;
    beginInside: string[];
    marker: string;
    markerCheck: string;
    endedToken: string;
    commitTrap: string;
    trapToken: string;
    releaseTrap: string;
    commitTrace: string;
    traceCheck: string;
    prepareCheckPlan: string;
    onePhaseCheckPlan: string;
}
export declare const BranchSteps: Message<BranchSteps>;
export interface BranchStatements {
    begin: string[];
    prepare: string[];
    abandon: string[];
    commit: string;
    rollback: string;
    mark: string;
    prepareTells: boolean;
    checkPrimary: string;
    checkWritable: string;
    onePhaseCheck: string;
    onePhaseCommit: string;
    tag: string[];
    steps?: BranchSteps;
}
export declare const BranchStatements: Message<BranchStatements>;
export interface RegisteredBranch {
    gid: string;
    resource: string;
    kind: string;
    statements?: BranchStatements;
    agentIncarnation: Integer64;
    templateId: Buffer;
    values: string[];
}
export declare const RegisteredBranch: Message<RegisteredBranch>;
export interface BeginReply {
    gtrid: string;
    remainingMs: number;
    outcome: Outcome;
    branches: RegisteredBranch[];
    protocol: Protocol;
    groups: number;
    token: string;
    onePhase: boolean;
    isolation: TransactionIsolation;
    checksAccounts: boolean;
}
export declare const BeginReply: Message<BeginReply>;
export interface PendingBranch {
    gid: string;
    resource: string;
    reason: string;
    yours: boolean;
    laterEvidence: string;
}
export declare const PendingBranch: Message<PendingBranch>;
export declare const AbortCauseNames: readonly ['UNSPECIFIED', 'CLIENT_ROLLBACK', 'DEADLINE_PASSED', 'PREPARE_TIMEOUT', 'AGENT_UNREACHABLE', 'BRANCH_VOTED_NO', 'BRANCH_LOST', 'PRESUMED', 'LOG_REFUSED', 'KEY_CONFLICT', 'CLIENT_GONE', 'DEADLOCK', 'JOIN_UNFINISHED', 'SELF_DEADLOCK'];
export type AbortCause = (typeof AbortCauseNames)[number];
export interface Abort {
    cause: AbortCause;
    resource: string;
    gid: string;
    branchCause: BranchCause;
    databaseCode: string;
    message: string;
}
export declare const Abort: Message<Abort>;
export declare const OnePhaseNames: readonly ['UNSPECIFIED', 'GRANTED', 'DECLINED', 'UNPROVABLE'];
export type OnePhase = (typeof OnePhaseNames)[number];
export interface CommitReply {
    outcome: Outcome;
    applied: boolean;
    pending: PendingBranch[];
    abort?: Abort;
    heuristic: boolean;
    next?: BeginReply;
    onePhase: OnePhase;
}
export declare const CommitReply: Message<CommitReply>;
export interface RollbackReply {
    outcome: Outcome;
    abort?: Abort;
}
export declare const RollbackReply: Message<RollbackReply>;
export declare const StateNames: readonly ['UNSPECIFIED', 'ACTIVE', 'PREPARING', 'PROPOSED', 'COMMITTED', 'ABORTED', 'ENDED', 'HEURISTIC', 'EXPIRED'];
export type State = (typeof StateNames)[number];
export declare const BranchStateNames: readonly ['UNSPECIFIED', 'OPEN', 'PREPARING', 'PREPARED', 'READ_ONLY', 'FAILED', 'COMMITTING', 'COMMITTED', 'ROLLED_BACK', 'HEURISTIC_ROLLBACK', 'HEURISTIC_COMMIT', 'HAZARD'];
export type BranchState = (typeof BranchStateNames)[number];
export interface Branch {
    gid: string;
    resource: string;
    state: BranchState;
    agent: string;
    detail: string;
    evidence: string;
    kind: string;
}
export declare const Branch: Message<Branch>;
export declare const MomentKindNames: readonly ['UNSPECIFIED', 'REGISTERED', 'COMMIT', 'PREPARE', 'VOTE', 'PROPOSED', 'DECIDED', 'CONFIRMED'];
export type MomentKind = (typeof MomentKindNames)[number];
export interface Moment {
    kind: MomentKind;
    gid: string;
    atUs: Integer64;
}
export declare const Moment: Message<Moment>;
export interface Timing {
    workUs: Integer64;
    prepareUs: Integer64;
    decideUs: Integer64;
    applyUs: Integer64;
    endedMs: Integer64;
    moments: Moment[];
}
export declare const Timing: Message<Timing>;
export interface CalledService {
    service: string;
    process: string;
    resources: string[];
    prepared: boolean;
}
export declare const CalledService: Message<CalledService>;
export declare const ServiceCallStateNames: readonly ['UNSPECIFIED', 'RUNNING', 'SUCCEEDED', 'UNDONE'];
export type ServiceCallState = (typeof ServiceCallStateNames)[number];
export interface ServiceCall {
    service: string;
    label: string;
    key: string;
    state: ServiceCallState;
    effects: boolean;
}
export declare const ServiceCall: Message<ServiceCall>;
export interface ServiceCalls {
    services: CalledService[];
    latest: ServiceCall[];
    total: number;
}
export declare const ServiceCalls: Message<ServiceCalls>;
export interface Transaction {
    gtrid: string;
    state: State;
    outcome: Outcome;
    branches: Branch[];
    abort?: Abort;
    label: string;
    clientKey: string;
    remainingMs: number;
    ageMs: Integer64;
    protocol: Protocol;
    progress: string;
    timing?: Timing;
    begunBy: string;
    calls?: ServiceCalls;
}
export declare const Transaction: Message<Transaction>;
export interface GetReply {
    transaction?: Transaction;
}
export declare const GetReply: Message<GetReply>;
export interface ReportFinishedReply {
}
export declare const ReportFinishedReply: Message<ReportFinishedReply>;
export interface CallError {
    code: number;
    message: string;
    detail?: ErrorDetail;
}
export declare const CallError: Message<CallError>;
export interface LockHolder {
    owner?: LockOwner;
    token: Integer64;
    shared: boolean;
    label: string;
}
export declare const LockHolder: Message<LockHolder>;
export interface AcquireLockReply {
    token: Integer64;
    leaseMs: number;
    holders: LockHolder[];
}
export declare const AcquireLockReply: Message<AcquireLockReply>;
export interface ReleaseLockReply {
}
export declare const ReleaseLockReply: Message<ReleaseLockReply>;
export interface RenewLeaseReply {
    leaseMs: number;
}
export declare const RenewLeaseReply: Message<RenewLeaseReply>;
export interface StartJoinReply {
    alreadyFinished: boolean;
    result: Buffer;
    resultDropped: boolean;
    remainingMs: number;
    resumable: boolean;
    holder: string;
    firstJoinId: string;
    effects: boolean;
}
export declare const StartJoinReply: Message<StartJoinReply>;
export interface FinishJoinReply {
    outcome: Outcome;
    abort?: Abort;
    effects: boolean;
}
export declare const FinishJoinReply: Message<FinishJoinReply>;
export declare const ParkingOrderNames: readonly ['UNSPECIFIED', 'PREPARE', 'ROLL_BACK'];
export type ParkingOrder = (typeof ParkingOrderNames)[number];
export interface AwaitJoinReply {
    outcome: Outcome;
    abort?: Abort;
    heuristic: boolean;
    pending: PendingBranch[];
    order: ParkingOrder;
}
export declare const AwaitJoinReply: Message<AwaitJoinReply>;
export interface AddBranchReply {
    branch?: RegisteredBranch;
    remainingMs: number;
}
export declare const AddBranchReply: Message<AddBranchReply>;
export interface ClientAnswer {
    id: Integer64;
    begin?: BeginReply;
    commit?: CommitReply;
    rollback?: RollbackReply;
    get?: GetReply;
    reportFinished?: ReportFinishedReply;
    error?: CallError;
    acquireLock?: AcquireLockReply;
    releaseLock?: ReleaseLockReply;
    renewLease?: RenewLeaseReply;
    startJoin?: StartJoinReply;
    finishJoin?: FinishJoinReply;
    awaitJoin?: AwaitJoinReply;
    addBranch?: AddBranchReply;
}
export declare const ClientAnswer: Message<ClientAnswer>;
export declare const Begin: Method<BeginRequest, BeginReply>;
export declare const Commit: Method<CommitRequest, CommitReply>;
export declare const Rollback: Method<RollbackRequest, RollbackReply>;
export declare const Get: Method<GetRequest, GetReply>;
export declare const ReportFinished: Method<ReportFinishedRequest, ReportFinishedReply>;
export interface AttendRequest {
    client: Integer64;
}
export declare const AttendRequest: Message<AttendRequest>;
export interface AttendReply {
}
export declare const AttendReply: Message<AttendReply>;
export declare const Attend: Method<AttendRequest, AttendReply>;
export declare const StartJoin: Method<StartJoinRequest, StartJoinReply>;
export declare const FinishJoin: Method<FinishJoinRequest, FinishJoinReply>;
export declare const AwaitJoin: Method<AwaitJoinRequest, AwaitJoinReply>;
export declare const AddBranch: Method<AddBranchRequest, AddBranchReply>;
export declare const IsolationLevelNames: readonly ['UNSPECIFIED', 'READ_COMMITTED', 'REPEATABLE_READ', 'SERIALIZABLE'];
export type IsolationLevel = (typeof IsolationLevelNames)[number];
export interface Value {
    boolean?: boolean;
    integer?: Integer64;
    real?: number;
    text?: string;
    blob?: Buffer;
    decimal: boolean;
}
export declare const Value: Message<Value>;
export interface Statement {
    sql: string;
    parameters: Value[];
    keepOnError: boolean;
    expect?: Integer64;
}
export declare const Statement: Message<Statement>;
export interface OpenRequest {
    gtrid: string;
    resource: string;
    openId: string;
    isolation: IsolationLevel;
    readOnly: boolean;
    lockTimeoutMs: number;
    statements: Statement[];
    gid: string;
    remainingMs: number;
    prepare: boolean;
    agentIncarnation: Integer64;
    token: string;
}
export declare const OpenRequest: Message<OpenRequest>;
export interface Column {
    name: string;
    type: string;
}
export declare const Column: Message<Column>;
export interface Row {
    values: Value[];
}
export declare const Row: Message<Row>;
export interface StatementError {
    cause: BranchCause;
    databaseCode: string;
    message: string;
    branchDoomed: boolean;
}
export declare const StatementError: Message<StatementError>;
export interface ResultSet {
    columns: Column[];
    rows: Row[];
}
export declare const ResultSet: Message<ResultSet>;
export interface StatementResult {
    columns: Column[];
    rows: Row[];
    rowsAffected: Integer64;
    error?: StatementError;
    moreResults: ResultSet[];
}
export declare const StatementResult: Message<StatementResult>;
export interface BranchRefusal {
    cause: BranchCause;
    databaseCode: string;
    message: string;
}
export declare const BranchRefusal: Message<BranchRefusal>;
export interface BranchVerdict {
    ticket?: Ticket;
    refusal?: BranchRefusal;
}
export declare const BranchVerdict: Message<BranchVerdict>;
export interface OpenReply {
    gid: string;
    results: StatementResult[];
    remainingMs: number;
    verdict?: BranchVerdict;
}
export declare const OpenReply: Message<OpenReply>;
export declare const Open: Method<OpenRequest, OpenReply>;
export interface ExecuteRequest {
    gid: string;
    seq: Integer64;
    statements: Statement[];
    prepare: boolean;
}
export declare const ExecuteRequest: Message<ExecuteRequest>;
export interface ExecuteReply {
    results: StatementResult[];
    verdict?: BranchVerdict;
}
export declare const ExecuteReply: Message<ExecuteReply>;
export declare const Execute: Method<ExecuteRequest, ExecuteReply>;
export interface ExecutePart {
    columns: Column[];
    rows: Row[];
    end: boolean;
    rowsAffected: Integer64;
    error?: StatementError;
    moreResults: ResultSet[];
}
export declare const ExecutePart: Message<ExecutePart>;
export declare const ExecuteStream: Method<ExecuteRequest, ExecutePart>;
export interface EnlistRequest {
    gtrid: string;
    resource: string;
    openId: string;
    appHeld?: AppHeld;
    role: string;
    again: string;
    token: string;
}
export declare const EnlistRequest: Message<EnlistRequest>;
export interface EnlistReply {
    gid: string;
    statements?: BranchStatements;
    remainingMs: number;
    kind: string;
}
export declare const EnlistReply: Message<EnlistReply>;
export declare const Enlist: Method<EnlistRequest, EnlistReply>;
export interface GetStatusRequest {
}
export declare const GetStatusRequest: Message<GetStatusRequest>;
export interface AgentStatus {
    agentId: string;
    peer: string;
    version: string;
    connectedMs: Integer64;
    resources: string[];
    drained: boolean;
}
export declare const AgentStatus: Message<AgentStatus>;
export interface AgentTrouble {
    agentId: string;
    problem: string;
}
export declare const AgentTrouble: Message<AgentTrouble>;
export interface ResourceStatus {
    name: string;
    kind: string;
    identity: string;
    server: string;
    agents: number;
    pendingBranches: Integer64;
    pausedBy: string;
    pauseReason: string;
    pausedAtMs: Integer64;
    troubles: AgentTrouble[];
    oldestPendingMs: Integer64;
    oldestUndecidedMs: Integer64;
    absentAgents: string[];
    generation: Integer64;
    refused: AgentTrouble[];
    standbyAgents: string[];
    loss: string;
    lossProven: boolean;
    unchecked: string;
    agentAddresses: string[];
    failing: string;
}
export declare const ResourceStatus: Message<ResourceStatus>;
export interface LogServer {
    address: string;
    up: boolean;
    problem: string;
    version: string;
    databaseBytes: Integer64;
    asked: boolean;
}
export declare const LogServer: Message<LogServer>;
export interface LogStatus {
    engine: string;
    trouble: string;
    noSpace: boolean;
    leaseLeftMs: Integer64;
    servers: LogServer[];
    alarms: string[];
}
export declare const LogStatus: Message<LogStatus>;
export declare const CheckLevelNames: readonly ['UNSPECIFIED', 'OK', 'ADVICE', 'PROBLEM'];
export type CheckLevel = (typeof CheckLevelNames)[number];
export interface Check {
    level: CheckLevel;
    name: string;
    found: string;
    remedy: string;
}
export declare const Check: Message<Check>;
export interface GetStatusReply {
    version: string;
    cluster: string;
    clusterUuid: string;
    group: number;
    groupIncarnation: Integer64;
    node: string;
    term: Integer64;
    leader: boolean;
    appliedIndex: Integer64;
    uptimeMs: Integer64;
    readableRecordSet: number;
    agents: AgentStatus[];
    resources: ResourceStatus[];
    liveTransactions: Integer64;
    unfinishedTransactions: Integer64;
    heuristicTransactions: Integer64;
    log?: LogStatus;
    apiAddress: string;
    checks: Check[];
    clockMs: Integer64;
    groups: number;
    retired: boolean;
    catalogIncomplete: string;
    lastBackupMs: Integer64;
    catalogAwaitsUpgrade: boolean;
    policyMode: string;
    redirectedCalls: Integer64;
}
export declare const GetStatusReply: Message<GetStatusReply>;
export declare const GetStatus: Method<GetStatusRequest, GetStatusReply>;
export interface AskRequest {
    sql: string;
    resources: string[];
    reduce: string;
    limitMs: number;
    consistent: boolean;
}
export declare const AskRequest: Message<AskRequest>;
export interface UnaskedResource {
    resource: string;
    agentId: string;
    reason: string;
}
export declare const UnaskedResource: Message<UnaskedResource>;
export interface AskReply {
    columns: Column[];
    rows: Row[];
    resources: string[];
    unasked: UnaskedResource[];
    heldMs: Integer64;
}
export declare const AskReply: Message<AskReply>;
export declare const Ask: Method<AskRequest, AskReply>;
export declare const AcquireLock: Method<AcquireLockRequest, AcquireLockReply>;
export declare const ReleaseLock: Method<ReleaseLockRequest, ReleaseLockReply>;
export declare const RenewLease: Method<RenewLeaseRequest, RenewLeaseReply>;
export interface BatchStatement {
    resource: string;
    sql: string;
    parameters: Value[];
    expect?: Integer64;
}
export declare const BatchStatement: Message<BatchStatement>;
export interface BatchRequest {
    statements: BatchStatement[];
    clientKey: string;
    label: string;
    timeoutMs: number;
    protocol: Protocol;
    isolation: IsolationLevel;
}
export declare const BatchRequest: Message<BatchRequest>;
export interface BatchReply {
    gtrid: string;
    outcome: Outcome;
    applied: boolean;
    pending: PendingBranch[];
    abort?: Abort;
    heuristic: boolean;
    alreadyCommitted: boolean;
    results: StatementResult[];
    failedStatement?: number;
    groups: number;
}
export declare const BatchReply: Message<BatchReply>;
export declare const Batch: Method<BatchRequest, BatchReply>;
export declare const DirectPurposeNames: readonly ['UNSPECIFIED', 'TRANSACTIONS', 'BRANCHES', 'LINK'];
export type DirectPurpose = (typeof DirectPurposeNames)[number];
export interface DirectRequest {
    purpose: DirectPurpose;
    client: Integer64;
}
export declare const DirectRequest: Message<DirectRequest>;
export interface DirectOffer {
    ticket: string;
}
export declare const DirectOffer: Message<DirectOffer>;
export declare const Offer: Method<DirectRequest, DirectOffer>;

# mypy: ignore-errors
from assent.v1 import branch_service_pb2 as _branch_service_pb2
from assent.v1 import inspection_pb2 as _inspection_pb2
from assent.v1 import operator_act_pb2 as _operator_act_pb2
from assent.v1 import outbox_pb2 as _outbox_pb2
from assent.v1 import transaction_service_pb2 as _transaction_service_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AcceptResourceReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class AcceptResourceRequest(_message.Message):
    __slots__ = ["agent_id", "reason", "resource"]
    AGENT_ID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    agent_id: str
    reason: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., agent_id: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class AddMemberReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class AddMemberRequest(_message.Message):
    __slots__ = ["address", "id", "peer_address", "reason"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    address: str
    id: int
    peer_address: str
    reason: str
    def __init__(self, id: _Optional[int] = ..., peer_address: _Optional[str] = ..., address: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class AgentAccess(_message.Message):
    __slots__ = ["agent_id", "report"]
    AGENT_ID_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    agent_id: str
    report: _inspection_pb2.AccessReport
    def __init__(self, agent_id: _Optional[str] = ..., report: _Optional[_Union[_inspection_pb2.AccessReport, _Mapping]] = ...) -> None: ...

class AgentStatus(_message.Message):
    __slots__ = ["agent_id", "connected_ms", "drained", "peer", "resources", "version"]
    AGENT_ID_FIELD_NUMBER: _ClassVar[int]
    CONNECTED_MS_FIELD_NUMBER: _ClassVar[int]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    PEER_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    agent_id: str
    connected_ms: int
    drained: bool
    peer: str
    resources: _containers.RepeatedScalarFieldContainer[str]
    version: str
    def __init__(self, agent_id: _Optional[str] = ..., peer: _Optional[str] = ..., version: _Optional[str] = ..., connected_ms: _Optional[int] = ..., resources: _Optional[_Iterable[str]] = ..., drained: bool = ...) -> None: ...

class AgentTrouble(_message.Message):
    __slots__ = ["agent_id", "problem"]
    AGENT_ID_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    agent_id: str
    problem: str
    def __init__(self, agent_id: _Optional[str] = ..., problem: _Optional[str] = ...) -> None: ...

class ApplyPolicyReply(_message.Message):
    __slots__ = ["changed", "version"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    changed: bool
    version: int
    def __init__(self, version: _Optional[int] = ..., changed: bool = ...) -> None: ...

class ApplyPolicyRequest(_message.Message):
    __slots__ = ["dry_run", "file_name", "force", "reason", "text"]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    FILE_NAME_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    dry_run: bool
    file_name: str
    force: bool
    reason: str
    text: str
    def __init__(self, text: _Optional[str] = ..., file_name: _Optional[str] = ..., dry_run: bool = ..., force: bool = ..., reason: _Optional[str] = ...) -> None: ...

class AskReply(_message.Message):
    __slots__ = ["columns", "held_ms", "resources", "rows", "unasked"]
    COLUMNS_FIELD_NUMBER: _ClassVar[int]
    HELD_MS_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    UNASKED_FIELD_NUMBER: _ClassVar[int]
    columns: _containers.RepeatedCompositeFieldContainer[_branch_service_pb2.Column]
    held_ms: int
    resources: _containers.RepeatedScalarFieldContainer[str]
    rows: _containers.RepeatedCompositeFieldContainer[_branch_service_pb2.Row]
    unasked: _containers.RepeatedCompositeFieldContainer[UnaskedResource]
    def __init__(self, columns: _Optional[_Iterable[_Union[_branch_service_pb2.Column, _Mapping]]] = ..., rows: _Optional[_Iterable[_Union[_branch_service_pb2.Row, _Mapping]]] = ..., resources: _Optional[_Iterable[str]] = ..., unasked: _Optional[_Iterable[_Union[UnaskedResource, _Mapping]]] = ..., held_ms: _Optional[int] = ...) -> None: ...

class AskRequest(_message.Message):
    __slots__ = ["consistent", "limit_ms", "reduce", "resources", "sql"]
    CONSISTENT_FIELD_NUMBER: _ClassVar[int]
    LIMIT_MS_FIELD_NUMBER: _ClassVar[int]
    REDUCE_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    SQL_FIELD_NUMBER: _ClassVar[int]
    consistent: bool
    limit_ms: int
    reduce: str
    resources: _containers.RepeatedScalarFieldContainer[str]
    sql: str
    def __init__(self, sql: _Optional[str] = ..., resources: _Optional[_Iterable[str]] = ..., reduce: _Optional[str] = ..., limit_ms: _Optional[int] = ..., consistent: bool = ...) -> None: ...

class BackupChunk(_message.Message):
    __slots__ = ["data"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    def __init__(self, data: _Optional[bytes] = ...) -> None: ...

class BackupPointReply(_message.Message):
    __slots__ = ["held_ms", "positions", "unasked"]
    HELD_MS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    UNASKED_FIELD_NUMBER: _ClassVar[int]
    held_ms: int
    positions: _containers.RepeatedCompositeFieldContainer[DatabasePosition]
    unasked: _containers.RepeatedCompositeFieldContainer[UnaskedResource]
    def __init__(self, positions: _Optional[_Iterable[_Union[DatabasePosition, _Mapping]]] = ..., unasked: _Optional[_Iterable[_Union[UnaskedResource, _Mapping]]] = ..., held_ms: _Optional[int] = ...) -> None: ...

class BackupPointRequest(_message.Message):
    __slots__ = ["name", "reason"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    name: str
    reason: str
    def __init__(self, name: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class BackupRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ClearResourceReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ClearResourceRequest(_message.Message):
    __slots__ = ["reason", "resource"]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    reason: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class ConfirmResourcesReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ConfirmResourcesRequest(_message.Message):
    __slots__ = ["reason"]
    REASON_FIELD_NUMBER: _ClassVar[int]
    reason: str
    def __init__(self, reason: _Optional[str] = ...) -> None: ...

class DatabasePosition(_message.Message):
    __slots__ = ["kind", "position", "resource", "server"]
    KIND_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    SERVER_FIELD_NUMBER: _ClassVar[int]
    kind: str
    position: str
    resource: str
    server: str
    def __init__(self, resource: _Optional[str] = ..., kind: _Optional[str] = ..., server: _Optional[str] = ..., position: _Optional[str] = ...) -> None: ...

class DrainAgentReply(_message.Message):
    __slots__ = ["live_branches", "pending_branches"]
    LIVE_BRANCHES_FIELD_NUMBER: _ClassVar[int]
    PENDING_BRANCHES_FIELD_NUMBER: _ClassVar[int]
    live_branches: int
    pending_branches: int
    def __init__(self, live_branches: _Optional[int] = ..., pending_branches: _Optional[int] = ...) -> None: ...

class DrainAgentRequest(_message.Message):
    __slots__ = ["agent_id", "keep_ms", "reason"]
    AGENT_ID_FIELD_NUMBER: _ClassVar[int]
    KEEP_MS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    agent_id: str
    keep_ms: int
    reason: str
    def __init__(self, agent_id: _Optional[str] = ..., keep_ms: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...

class EndTransactionRequest(_message.Message):
    __slots__ = ["gtrid", "reason"]
    GTRID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    gtrid: str
    reason: str
    def __init__(self, gtrid: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class Examination(_message.Message):
    __slots__ = ["agent_id", "checks", "resource", "server"]
    AGENT_ID_FIELD_NUMBER: _ClassVar[int]
    CHECKS_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    SERVER_FIELD_NUMBER: _ClassVar[int]
    agent_id: str
    checks: _containers.RepeatedCompositeFieldContainer[_inspection_pb2.Check]
    resource: str
    server: str
    def __init__(self, resource: _Optional[str] = ..., agent_id: _Optional[str] = ..., server: _Optional[str] = ..., checks: _Optional[_Iterable[_Union[_inspection_pb2.Check, _Mapping]]] = ...) -> None: ...

class ExamineReply(_message.Message):
    __slots__ = ["examinations", "unasked"]
    EXAMINATIONS_FIELD_NUMBER: _ClassVar[int]
    UNASKED_FIELD_NUMBER: _ClassVar[int]
    examinations: _containers.RepeatedCompositeFieldContainer[Examination]
    unasked: _containers.RepeatedCompositeFieldContainer[UnaskedResource]
    def __init__(self, examinations: _Optional[_Iterable[_Union[Examination, _Mapping]]] = ..., unasked: _Optional[_Iterable[_Union[UnaskedResource, _Mapping]]] = ...) -> None: ...

class ExamineRequest(_message.Message):
    __slots__ = ["resources"]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    resources: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, resources: _Optional[_Iterable[str]] = ...) -> None: ...

class ForgetReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ForgetRequest(_message.Message):
    __slots__ = ["force", "gtrid", "reason"]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    GTRID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    force: bool
    gtrid: str
    reason: str
    def __init__(self, gtrid: _Optional[str] = ..., force: bool = ..., reason: _Optional[str] = ...) -> None: ...

class GetMetricsReply(_message.Message):
    __slots__ = ["text"]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    text: str
    def __init__(self, text: _Optional[str] = ...) -> None: ...

class GetMetricsRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class GetPolicyReply(_message.Message):
    __slots__ = ["agents", "mode", "node", "text"]
    AGENTS_FIELD_NUMBER: _ClassVar[int]
    MODE_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    agents: _containers.RepeatedCompositeFieldContainer[AgentAccess]
    mode: str
    node: _inspection_pb2.AccessReport
    text: str
    def __init__(self, text: _Optional[str] = ..., mode: _Optional[str] = ..., node: _Optional[_Union[_inspection_pb2.AccessReport, _Mapping]] = ..., agents: _Optional[_Iterable[_Union[AgentAccess, _Mapping]]] = ...) -> None: ...

class GetPolicyRequest(_message.Message):
    __slots__ = ["local"]
    LOCAL_FIELD_NUMBER: _ClassVar[int]
    local: bool
    def __init__(self, local: bool = ...) -> None: ...

class GetStatusReply(_message.Message):
    __slots__ = ["agents", "api_address", "applied_index", "catalog_awaits_upgrade", "catalog_incomplete", "checks", "clock_ms", "cluster", "cluster_uuid", "group", "group_incarnation", "groups", "heuristic_transactions", "last_backup_ms", "leader", "live_transactions", "log", "node", "policy_mode", "readable_record_set", "redirected_calls", "resources", "retired", "term", "unfinished_transactions", "uptime_ms", "version"]
    AGENTS_FIELD_NUMBER: _ClassVar[int]
    API_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    CATALOG_AWAITS_UPGRADE_FIELD_NUMBER: _ClassVar[int]
    CATALOG_INCOMPLETE_FIELD_NUMBER: _ClassVar[int]
    CHECKS_FIELD_NUMBER: _ClassVar[int]
    CLOCK_MS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_UUID_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    GROUP_INCARNATION_FIELD_NUMBER: _ClassVar[int]
    HEURISTIC_TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    LAST_BACKUP_MS_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    LIVE_TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    LOG_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    POLICY_MODE_FIELD_NUMBER: _ClassVar[int]
    READABLE_RECORD_SET_FIELD_NUMBER: _ClassVar[int]
    REDIRECTED_CALLS_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    RETIRED_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    UNFINISHED_TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    UPTIME_MS_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    agents: _containers.RepeatedCompositeFieldContainer[AgentStatus]
    api_address: str
    applied_index: int
    catalog_awaits_upgrade: bool
    catalog_incomplete: str
    checks: _containers.RepeatedCompositeFieldContainer[_inspection_pb2.Check]
    clock_ms: int
    cluster: str
    cluster_uuid: str
    group: int
    group_incarnation: int
    groups: int
    heuristic_transactions: int
    last_backup_ms: int
    leader: bool
    live_transactions: int
    log: LogStatus
    node: str
    policy_mode: str
    readable_record_set: int
    redirected_calls: int
    resources: _containers.RepeatedCompositeFieldContainer[ResourceStatus]
    retired: bool
    term: int
    unfinished_transactions: int
    uptime_ms: int
    version: str
    def __init__(self, version: _Optional[str] = ..., cluster: _Optional[str] = ..., cluster_uuid: _Optional[str] = ..., group: _Optional[int] = ..., group_incarnation: _Optional[int] = ..., node: _Optional[str] = ..., term: _Optional[int] = ..., leader: bool = ..., applied_index: _Optional[int] = ..., uptime_ms: _Optional[int] = ..., readable_record_set: _Optional[int] = ..., agents: _Optional[_Iterable[_Union[AgentStatus, _Mapping]]] = ..., resources: _Optional[_Iterable[_Union[ResourceStatus, _Mapping]]] = ..., live_transactions: _Optional[int] = ..., unfinished_transactions: _Optional[int] = ..., heuristic_transactions: _Optional[int] = ..., log: _Optional[_Union[LogStatus, _Mapping]] = ..., api_address: _Optional[str] = ..., checks: _Optional[_Iterable[_Union[_inspection_pb2.Check, _Mapping]]] = ..., clock_ms: _Optional[int] = ..., groups: _Optional[int] = ..., retired: bool = ..., catalog_incomplete: _Optional[str] = ..., last_backup_ms: _Optional[int] = ..., catalog_awaits_upgrade: bool = ..., policy_mode: _Optional[str] = ..., redirected_calls: _Optional[int] = ...) -> None: ...

class GetStatusRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class InDoubtTransaction(_message.Message):
    __slots__ = ["advice", "decided_ms", "inspections", "transaction"]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    DECIDED_MS_FIELD_NUMBER: _ClassVar[int]
    INSPECTIONS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    advice: _inspection_pb2.Advice
    decided_ms: int
    inspections: _containers.RepeatedCompositeFieldContainer[_inspection_pb2.BranchInspection]
    transaction: _transaction_service_pb2.Transaction
    def __init__(self, transaction: _Optional[_Union[_transaction_service_pb2.Transaction, _Mapping]] = ..., decided_ms: _Optional[int] = ..., inspections: _Optional[_Iterable[_Union[_inspection_pb2.BranchInspection, _Mapping]]] = ..., advice: _Optional[_Union[_inspection_pb2.Advice, _Mapping]] = ...) -> None: ...

class InitResourceRequest(_message.Message):
    __slots__ = ["reason", "resource"]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    reason: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class ListActsReply(_message.Message):
    __slots__ = ["acts", "audit", "before", "more"]
    ACTS_FIELD_NUMBER: _ClassVar[int]
    AUDIT_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    acts: _containers.RepeatedCompositeFieldContainer[_operator_act_pb2.OperatorAct]
    audit: bool
    before: bytes
    more: bool
    def __init__(self, acts: _Optional[_Iterable[_Union[_operator_act_pb2.OperatorAct, _Mapping]]] = ..., more: bool = ..., audit: bool = ..., before: _Optional[bytes] = ...) -> None: ...

class ListActsRequest(_message.Message):
    __slots__ = ["before", "limit"]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    before: int
    limit: int
    def __init__(self, limit: _Optional[int] = ..., before: _Optional[int] = ...) -> None: ...

class ListInDoubtReply(_message.Message):
    __slots__ = ["groups", "more", "transactions", "unasked"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    UNASKED_FIELD_NUMBER: _ClassVar[int]
    groups: int
    more: bool
    transactions: _containers.RepeatedCompositeFieldContainer[InDoubtTransaction]
    unasked: _containers.RepeatedCompositeFieldContainer[UnaskedResource]
    def __init__(self, transactions: _Optional[_Iterable[_Union[InDoubtTransaction, _Mapping]]] = ..., more: bool = ..., unasked: _Optional[_Iterable[_Union[UnaskedResource, _Mapping]]] = ..., groups: _Optional[int] = ...) -> None: ...

class ListInDoubtRequest(_message.Message):
    __slots__ = ["after", "gtrid", "inspect", "label", "limit", "older_than_ms", "resource"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    GTRID_FIELD_NUMBER: _ClassVar[int]
    INSPECT_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    OLDER_THAN_MS_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    after: str
    gtrid: str
    inspect: bool
    label: str
    limit: int
    older_than_ms: int
    resource: str
    def __init__(self, gtrid: _Optional[str] = ..., resource: _Optional[str] = ..., older_than_ms: _Optional[int] = ..., label: _Optional[str] = ..., limit: _Optional[int] = ..., after: _Optional[str] = ..., inspect: bool = ...) -> None: ...

class ListMembersReply(_message.Message):
    __slots__ = ["commit_index", "groups", "last_index", "leader", "members", "node", "term"]
    COMMIT_INDEX_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    LAST_INDEX_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    commit_index: int
    groups: int
    last_index: int
    leader: int
    members: _containers.RepeatedCompositeFieldContainer[Member]
    node: int
    term: int
    def __init__(self, term: _Optional[int] = ..., leader: _Optional[int] = ..., members: _Optional[_Iterable[_Union[Member, _Mapping]]] = ..., node: _Optional[int] = ..., last_index: _Optional[int] = ..., commit_index: _Optional[int] = ..., groups: _Optional[int] = ...) -> None: ...

class ListMembersRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListOrphansReply(_message.Message):
    __slots__ = ["groups", "orphans", "unasked"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    ORPHANS_FIELD_NUMBER: _ClassVar[int]
    UNASKED_FIELD_NUMBER: _ClassVar[int]
    groups: int
    orphans: _containers.RepeatedCompositeFieldContainer[Orphan]
    unasked: _containers.RepeatedCompositeFieldContainer[UnaskedResource]
    def __init__(self, orphans: _Optional[_Iterable[_Union[Orphan, _Mapping]]] = ..., unasked: _Optional[_Iterable[_Union[UnaskedResource, _Mapping]]] = ..., groups: _Optional[int] = ...) -> None: ...

class ListOrphansRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListResourcesReply(_message.Message):
    __slots__ = ["incomplete", "resources"]
    INCOMPLETE_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    incomplete: str
    resources: _containers.RepeatedCompositeFieldContainer[ListedResource]
    def __init__(self, resources: _Optional[_Iterable[_Union[ListedResource, _Mapping]]] = ..., incomplete: _Optional[str] = ...) -> None: ...

class ListResourcesRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListTornReply(_message.Message):
    __slots__ = ["cause", "expired", "more", "transactions"]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    cause: str
    expired: bool
    more: bool
    transactions: _containers.RepeatedCompositeFieldContainer[TornTransaction]
    def __init__(self, transactions: _Optional[_Iterable[_Union[TornTransaction, _Mapping]]] = ..., more: bool = ..., cause: _Optional[str] = ..., expired: bool = ...) -> None: ...

class ListTornRequest(_message.Message):
    __slots__ = ["after", "resource"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    after: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., after: _Optional[str] = ...) -> None: ...

class ListedResource(_message.Message):
    __slots__ = ["agents", "connected_agents", "identity", "kind", "name", "server"]
    AGENTS_FIELD_NUMBER: _ClassVar[int]
    CONNECTED_AGENTS_FIELD_NUMBER: _ClassVar[int]
    IDENTITY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SERVER_FIELD_NUMBER: _ClassVar[int]
    agents: _containers.RepeatedScalarFieldContainer[str]
    connected_agents: _containers.RepeatedScalarFieldContainer[str]
    identity: str
    kind: str
    name: str
    server: str
    def __init__(self, name: _Optional[str] = ..., kind: _Optional[str] = ..., identity: _Optional[str] = ..., server: _Optional[str] = ..., agents: _Optional[_Iterable[str]] = ..., connected_agents: _Optional[_Iterable[str]] = ...) -> None: ...

class LogServer(_message.Message):
    __slots__ = ["address", "asked", "database_bytes", "problem", "up", "version"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ASKED_FIELD_NUMBER: _ClassVar[int]
    DATABASE_BYTES_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    UP_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    address: str
    asked: bool
    database_bytes: int
    problem: str
    up: bool
    version: str
    def __init__(self, address: _Optional[str] = ..., up: bool = ..., problem: _Optional[str] = ..., version: _Optional[str] = ..., database_bytes: _Optional[int] = ..., asked: bool = ...) -> None: ...

class LogStatus(_message.Message):
    __slots__ = ["alarms", "engine", "lease_left_ms", "no_space", "servers", "trouble"]
    ALARMS_FIELD_NUMBER: _ClassVar[int]
    ENGINE_FIELD_NUMBER: _ClassVar[int]
    LEASE_LEFT_MS_FIELD_NUMBER: _ClassVar[int]
    NO_SPACE_FIELD_NUMBER: _ClassVar[int]
    SERVERS_FIELD_NUMBER: _ClassVar[int]
    TROUBLE_FIELD_NUMBER: _ClassVar[int]
    alarms: _containers.RepeatedScalarFieldContainer[str]
    engine: str
    lease_left_ms: int
    no_space: bool
    servers: _containers.RepeatedCompositeFieldContainer[LogServer]
    trouble: str
    def __init__(self, engine: _Optional[str] = ..., trouble: _Optional[str] = ..., no_space: bool = ..., lease_left_ms: _Optional[int] = ..., servers: _Optional[_Iterable[_Union[LogServer, _Mapping]]] = ..., alarms: _Optional[_Iterable[str]] = ...) -> None: ...

class Member(_message.Message):
    __slots__ = ["address", "id", "leader", "match_index", "peer_address", "reachable", "voter"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    MATCH_INDEX_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    REACHABLE_FIELD_NUMBER: _ClassVar[int]
    VOTER_FIELD_NUMBER: _ClassVar[int]
    address: str
    id: int
    leader: bool
    match_index: int
    peer_address: str
    reachable: bool
    voter: bool
    def __init__(self, id: _Optional[int] = ..., peer_address: _Optional[str] = ..., address: _Optional[str] = ..., voter: bool = ..., leader: bool = ..., match_index: _Optional[int] = ..., reachable: bool = ...) -> None: ...

class Orphan(_message.Message):
    __slots__ = ["advice", "gid", "kind", "listed_by", "prepared_ms", "reason"]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    GID_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LISTED_BY_FIELD_NUMBER: _ClassVar[int]
    PREPARED_MS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    advice: _inspection_pb2.Advice
    gid: str
    kind: str
    listed_by: str
    prepared_ms: int
    reason: str
    def __init__(self, gid: _Optional[str] = ..., listed_by: _Optional[str] = ..., kind: _Optional[str] = ..., prepared_ms: _Optional[int] = ..., reason: _Optional[str] = ..., advice: _Optional[_Union[_inspection_pb2.Advice, _Mapping]] = ...) -> None: ...

class PauseReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class PauseRequest(_message.Message):
    __slots__ = ["reason", "resource"]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    reason: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class PromoteMemberReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class PromoteMemberRequest(_message.Message):
    __slots__ = ["id", "reason"]
    ID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    id: int
    reason: str
    def __init__(self, id: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...

class RemoveMemberReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class RemoveMemberRequest(_message.Message):
    __slots__ = ["force", "id", "reason"]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    force: bool
    id: int
    reason: str
    def __init__(self, id: _Optional[int] = ..., force: bool = ..., reason: _Optional[str] = ...) -> None: ...

class RemoveResourceReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class RemoveResourceRequest(_message.Message):
    __slots__ = ["agent_id", "force", "reason", "resource"]
    AGENT_ID_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    agent_id: str
    force: bool
    reason: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., agent_id: _Optional[str] = ..., force: bool = ..., reason: _Optional[str] = ...) -> None: ...

class ResolveReply(_message.Message):
    __slots__ = ["advice", "approve_within_ms", "asked_by", "branches", "breaks", "plan", "unasked"]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    APPROVE_WITHIN_MS_FIELD_NUMBER: _ClassVar[int]
    ASKED_BY_FIELD_NUMBER: _ClassVar[int]
    BRANCHES_FIELD_NUMBER: _ClassVar[int]
    BREAKS_FIELD_NUMBER: _ClassVar[int]
    PLAN_FIELD_NUMBER: _ClassVar[int]
    UNASKED_FIELD_NUMBER: _ClassVar[int]
    advice: _inspection_pb2.Advice
    approve_within_ms: int
    asked_by: str
    branches: _containers.RepeatedCompositeFieldContainer[ResolvedBranch]
    breaks: str
    plan: str
    unasked: _containers.RepeatedCompositeFieldContainer[UnaskedResource]
    def __init__(self, branches: _Optional[_Iterable[_Union[ResolvedBranch, _Mapping]]] = ..., plan: _Optional[str] = ..., unasked: _Optional[_Iterable[_Union[UnaskedResource, _Mapping]]] = ..., breaks: _Optional[str] = ..., asked_by: _Optional[str] = ..., approve_within_ms: _Optional[int] = ..., advice: _Optional[_Union[_inspection_pb2.Advice, _Mapping]] = ...) -> None: ...

class ResolveRequest(_message.Message):
    __slots__ = ["break_atomicity", "commit", "gid", "gtrid", "known_outcome", "plan", "reason"]
    BREAK_ATOMICITY_FIELD_NUMBER: _ClassVar[int]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    GID_FIELD_NUMBER: _ClassVar[int]
    GTRID_FIELD_NUMBER: _ClassVar[int]
    KNOWN_OUTCOME_FIELD_NUMBER: _ClassVar[int]
    PLAN_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    break_atomicity: bool
    commit: bool
    gid: str
    gtrid: str
    known_outcome: bool
    plan: str
    reason: str
    def __init__(self, gid: _Optional[str] = ..., gtrid: _Optional[str] = ..., plan: _Optional[str] = ..., reason: _Optional[str] = ..., commit: bool = ..., break_atomicity: bool = ..., known_outcome: bool = ...) -> None: ...

class ResolvedBranch(_message.Message):
    __slots__ = ["act", "detail", "gid", "state", "why"]
    class Act(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACT_FIELD_NUMBER: _ClassVar[int]
    ACT_UNSPECIFIED: ResolvedBranch.Act
    COMMIT: ResolvedBranch.Act
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    GID_FIELD_NUMBER: _ClassVar[int]
    NOTHING: ResolvedBranch.Act
    ROLL_BACK: ResolvedBranch.Act
    STATE_FIELD_NUMBER: _ClassVar[int]
    WHY_FIELD_NUMBER: _ClassVar[int]
    act: ResolvedBranch.Act
    detail: str
    gid: str
    state: _transaction_service_pb2.BranchState
    why: str
    def __init__(self, gid: _Optional[str] = ..., act: _Optional[_Union[ResolvedBranch.Act, str]] = ..., why: _Optional[str] = ..., state: _Optional[_Union[_transaction_service_pb2.BranchState, str]] = ..., detail: _Optional[str] = ...) -> None: ...

class ResourceStatus(_message.Message):
    __slots__ = ["absent_agents", "agent_addresses", "agents", "failing", "generation", "identity", "kind", "loss", "loss_proven", "name", "oldest_pending_ms", "oldest_undecided_ms", "pause_reason", "paused_at_ms", "paused_by", "pending_branches", "refused", "server", "standby_agents", "troubles", "unchecked"]
    ABSENT_AGENTS_FIELD_NUMBER: _ClassVar[int]
    AGENTS_FIELD_NUMBER: _ClassVar[int]
    AGENT_ADDRESSES_FIELD_NUMBER: _ClassVar[int]
    FAILING_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    IDENTITY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LOSS_FIELD_NUMBER: _ClassVar[int]
    LOSS_PROVEN_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OLDEST_PENDING_MS_FIELD_NUMBER: _ClassVar[int]
    OLDEST_UNDECIDED_MS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_AT_MS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_BY_FIELD_NUMBER: _ClassVar[int]
    PAUSE_REASON_FIELD_NUMBER: _ClassVar[int]
    PENDING_BRANCHES_FIELD_NUMBER: _ClassVar[int]
    REFUSED_FIELD_NUMBER: _ClassVar[int]
    SERVER_FIELD_NUMBER: _ClassVar[int]
    STANDBY_AGENTS_FIELD_NUMBER: _ClassVar[int]
    TROUBLES_FIELD_NUMBER: _ClassVar[int]
    UNCHECKED_FIELD_NUMBER: _ClassVar[int]
    absent_agents: _containers.RepeatedScalarFieldContainer[str]
    agent_addresses: _containers.RepeatedScalarFieldContainer[str]
    agents: int
    failing: str
    generation: int
    identity: str
    kind: str
    loss: str
    loss_proven: bool
    name: str
    oldest_pending_ms: int
    oldest_undecided_ms: int
    pause_reason: str
    paused_at_ms: int
    paused_by: str
    pending_branches: int
    refused: _containers.RepeatedCompositeFieldContainer[AgentTrouble]
    server: str
    standby_agents: _containers.RepeatedScalarFieldContainer[str]
    troubles: _containers.RepeatedCompositeFieldContainer[AgentTrouble]
    unchecked: str
    def __init__(self, name: _Optional[str] = ..., kind: _Optional[str] = ..., identity: _Optional[str] = ..., server: _Optional[str] = ..., agents: _Optional[int] = ..., pending_branches: _Optional[int] = ..., paused_by: _Optional[str] = ..., pause_reason: _Optional[str] = ..., paused_at_ms: _Optional[int] = ..., troubles: _Optional[_Iterable[_Union[AgentTrouble, _Mapping]]] = ..., oldest_pending_ms: _Optional[int] = ..., oldest_undecided_ms: _Optional[int] = ..., absent_agents: _Optional[_Iterable[str]] = ..., generation: _Optional[int] = ..., refused: _Optional[_Iterable[_Union[AgentTrouble, _Mapping]]] = ..., standby_agents: _Optional[_Iterable[str]] = ..., loss: _Optional[str] = ..., loss_proven: bool = ..., unchecked: _Optional[str] = ..., agent_addresses: _Optional[_Iterable[str]] = ..., failing: _Optional[str] = ...) -> None: ...

class ResumeReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ResumeRequest(_message.Message):
    __slots__ = ["reason", "resource"]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    reason: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class SetGroupsReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class SetGroupsRequest(_message.Message):
    __slots__ = ["count", "reason"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    count: int
    reason: str
    def __init__(self, count: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...

class TornTransaction(_message.Message):
    __slots__ = ["gtrid", "kind"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    GTRID_FIELD_NUMBER: _ClassVar[int]
    IN_PERIOD: TornTransaction.Kind
    KIND_FIELD_NUMBER: _ClassVar[int]
    KIND_UNSPECIFIED: TornTransaction.Kind
    LOST: TornTransaction.Kind
    RECOMMITTED: TornTransaction.Kind
    UNPROVEN: TornTransaction.Kind
    gtrid: str
    kind: TornTransaction.Kind
    def __init__(self, gtrid: _Optional[str] = ..., kind: _Optional[_Union[TornTransaction.Kind, str]] = ...) -> None: ...

class TransferLeadershipReply(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class TransferLeadershipRequest(_message.Message):
    __slots__ = ["drain_ms", "reason", "to"]
    DRAIN_MS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    drain_ms: int
    reason: str
    to: int
    def __init__(self, to: _Optional[int] = ..., drain_ms: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...

class UnaskedResource(_message.Message):
    __slots__ = ["agent_id", "reason", "resource"]
    AGENT_ID_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    agent_id: str
    reason: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., agent_id: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

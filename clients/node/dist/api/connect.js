"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.connect = connect;
// Creates a client's shared state from its options.
const links_js_1 = require("../branch/links.js");
const templates_js_1 = require("../branch/templates.js");
const messages_js_1 = require("../generated/messages.js");
const begin_calls_js_1 = require("../transaction/begin-calls.js");
const addresses_js_1 = require("../transport/addresses.js");
const agent_directory_js_1 = require("../transport/agent-directory.js");
const agents_js_1 = require("../transport/agents.js");
const attendance_js_1 = require("../transport/attendance.js");
const begun_ahead_js_1 = require("../transport/begun-ahead.js");
const coordinators_js_1 = require("../transport/coordinators.js");
const newer_calls_js_1 = require("../transport/newer-calls.js");
const reports_js_1 = require("../transport/reports.js");
const tls_js_1 = require("../transport/tls.js");
const activity_js_1 = require("../values/activity.js");
const errors_js_1 = require("../values/errors.js");
const hosts_js_1 = require("../values/hosts.js");
const options_js_1 = require("../values/options.js");
const safeguards_js_1 = require("../values/safeguards.js");
const service_settings_js_1 = require("../values/service-settings.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
const worker_js_1 = require("../values/worker.js");
// The timeout of one attempt. Commit may take prepare_timeout and apply_wait of the coordinator: 10 s and 5 s.
const TRY_TIMEOUT_MS = 20_000;
const CLIENT_OPTIONS = {
    coordinators: 'any', agents: 'any', tls: 'any', dates: 'any', beginForMs: 'any', commitForMs: 'any',
    executeForMs: 'any', onePhase: 'boolean', localFirst: 'boolean', promoteForMs: 'any', testMode: 'boolean',
    heldSessionsMax: 'number', holdForMs: 'any', safeguards: 'boolean', propagateTo: 'any', service: 'string',
    joinLockTimeoutMs: 'number', tenant: 'function',
};
/** @internal */
function connect(options, enlisting) {
    (0, options_js_1.checkOptions)('Client', options, CLIENT_OPTIONS);
    const { coordinators: nodes, agents, dates = 'local', testMode = false } = options;
    if (!['local', 'utc', 'text'].includes(dates)) {
        throw (0, errors_js_1.invalid)(`dates is ${JSON.stringify(dates)}: pass 'local', 'utc' or 'text'`);
    }
    const heldMax = options.heldSessionsMax ?? 64;
    if (!(Number.isInteger(heldMax) && heldMax >= 0)) {
        throw (0, errors_js_1.invalid)(`heldSessionsMax is ${heldMax}: pass a count, such as 64`);
    }
    const ms = (name, byDefault) => {
        const value = options[name] ?? byDefault;
        if (value >= 0 && Number.isFinite(value))
            return value;
        throw (0, errors_js_1.invalid)(`${name} is ${value}: pass milliseconds, such as ${byDefault}`);
    };
    const safeguards = new safeguards_js_1.Safeguards(options.safeguards ?? false);
    const propagateTo = new hosts_js_1.HostList(options.propagateTo);
    const settings = { service: (0, service_settings_js_1.serviceName)(options.service), joinLockTimeoutMs: (0, service_settings_js_1.joinLockTimeoutMs)(options.joinLockTimeoutMs) };
    const tls = (0, tls_js_1.tlsFromOption)(options.tls);
    // With other coordinators, the variables may be those of assentctl for another cluster.
    const inherited = nodes || options.tls !== undefined ? undefined : (0, tls_js_1.tlsFromEnvironment)();
    const agentTls = inherited ? { ...inherited, servername: undefined } : tls;
    const coordinators = new coordinators_js_1.Coordinators((0, addresses_js_1.coordinatorAddresses)(nodes), inherited ?? tls, TRY_TIMEOUT_MS);
    const reports = new reports_js_1.Reports(coordinators);
    const ahead = new begun_ahead_js_1.BegunAhead(coordinators, (unused) => (0, begin_calls_js_1.discard)(coordinators, unused));
    if (testMode)
        (0, warnings_js_1.warn)('Assent is in test mode: transactions commit one database after another, and are not atomic');
    return {
        coordinators,
        newer: new newer_calls_js_1.NewerCalls(coordinators),
        agents: new agents_js_1.Agents(agents, agentTls, ms('executeForMs', 5000), new agent_directory_js_1.AgentDirectory(coordinators, (0, addresses_js_1.defaultAgent)(agents))),
        kinds: new links_js_1.Kinds(coordinators),
        templates: new templates_js_1.Templates(),
        reports,
        ahead,
        attendance: new attendance_js_1.Attendance(coordinators.tls, (leaving) => Promise.all(coordinators.groups.map((group) => coordinators.call(messages_js_1.ReportFinished, { leaving }, { giveUp: new time_js_1.Deadline(reports_js_1.REPORT_FOR_MS), group }))), () => Promise.all([reports.flush(), ahead.discardAll()])),
        locks: new Set(),
        activity: new activity_js_1.Activity(),
        holding: { max: heldMax, ms: ms('holdForMs', 2000), branches: new Set(), running: new Set() },
        attached: new Set(),
        ...enlisting,
        dates,
        onePhase: options.onePhase,
        localFirst: options.localFirst ?? false,
        safeguards,
        propagateTo,
        ...settings,
        tenant: options.tenant,
        worker: new worker_js_1.Worker(),
        testMode,
        published: [],
        needsCluster: (what) => {
            if (!testMode)
                return;
            throw new errors_js_1.AssentError('UNSUPPORTED', `${what} needs a cluster, and the client is in test mode: run this test ` +
                'against `assentctl dev`');
        },
        promoteForMs: ms('promoteForMs', 2000),
        beginForMs: ms('beginForMs', 10_000),
        commitForMs: ms('commitForMs', 30_000),
    };
}

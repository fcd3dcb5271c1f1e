"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Session = exports.verifierOf = exports.idQuery = void 0;
exports.firstValue = firstValue;
exports.leadsToMariadb = leadsToMariadb;
exports.isInTransaction = isInTransaction;
// Cached information about a connection's database session, so that no query is repeated.
const node_crypto_1 = require("node:crypto");
const node_util_1 = require("node:util");
const timers_js_1 = require("../values/timers.js");
// A pool that resets its connections removes every mark. After this many losses, the agent votes for the session.
const LOSSES_MAX = 3;
const sessions = new WeakMap();
/** The first field of a driver's rows, as text. */
function firstValue(rows) {
    let value = rows;
    while (typeof value === 'object' && value && !Buffer.isBuffer(value))
        value = Object.values(value)[0];
    return String(value);
}
// A bare CONNECTION_ID() is answered by some proxies with a number of their own.
const idQuery = ({ family }) => family === 'pg' ? 'SELECT pg_backend_pid() AS id' : 'SELECT CONNECTION_ID() + 0 AS id';
exports.idQuery = idQuery;
const isMariadb = new WeakMap();
/** For a connection to MariaDB or MySQL. It asks the server at most once. */
function leadsToMariadb(driver, run) {
    return driver.serverVersion?.includes('MariaDB') ?? isMariadb.get(driver) ?? run('SELECT version()').then((rows) => {
        const found = firstValue(rows).includes('MariaDB');
        isMariadb.set(driver, found);
        return found;
    });
}
/** Names the cluster's incarnation and the resource whose agent verifies a session. */
const verifierOf = (gtrid, resource) => `${gtrid.split('.', 2).join('.')} ${resource}`;
exports.verifierOf = verifierOf;
class Session {
    driver;
    id;
    since;
    /** Identifies the session in its own votes (docs/internals/protocols.md 5.1). Empty: it does not vote. */
    mark;
    /** The statement that has set the mark. An upgraded coordinator may send another one. */
    markedBy = '';
    /** The evidence for the session's votes, by `verifierOf`. */
    evidence = new Map();
    #losses = 0;
    constructor(driver, id, since) {
        this.driver = driver;
        this.id = id;
        this.since = since;
        // An OwnConnection need not return rows, nor accept several statements in one text.
        this.mark = driver.family === 'custom' ? '' : (0, node_crypto_1.randomUUID)();
    }
    static known(driver) { return sessions.get(driver.connection); }
    static async identify(driver) {
        const since = timers_js_1.performance.now();
        const id = driver.family === 'custom' ? String(driver.connection.connectionId) :
            firstValue(await driver.run((0, exports.idQuery)(driver)));
        const session = new Session(driver, id, since);
        sessions.set(driver.connection, session);
        return session;
    }
    /** For a branch whose agent votes. */
    describe(finisher) {
        return { connectionId: this.id, finisher, ageMs: Math.min(Math.floor(timers_js_1.performance.now() - this.since), 2 ** 32 - 1) };
    }
    /** For a branch that can vote for itself. `gtrid` is any transaction of the cluster that receives the description. */
    describeVoter(gtrid, resource) {
        const { mark, driver: { family, runWatched } } = this;
        if (!mark)
            return this.describe('APP');
        return {
            ...this.describe('APP'), mark, tells: true, evidence: this.evidence.get((0, exports.verifierOf)(gtrid, resource)) ?? '',
            positions: family === 'mysql' || runWatched !== undefined, proofs: true,
        };
    }
    loseMark() {
        this.mark = ++this.#losses < LOSSES_MAX ? (0, node_crypto_1.randomUUID)() : '';
        this.noteMarked('');
    }
    /** Only consecutive losses end its own votes. */
    noteOwnVote() { this.#losses = 0; }
    noteMarked(sql) {
        this.markedBy = sql;
        this.evidence.clear();
    }
    /** The connection now leads to another session. */
    forget() { sessions.delete(this.driver.connection); }
}
exports.Session = Session;
/** For an OwnConnection to PostgreSQL. It leaves a transaction that it finds usable. */
async function isInTransaction(run) {
    // A local setting outlives its statement only inside a transaction.
    await run("SELECT set_config('assent.probe', 'busy', true)");
    const rows = (0, node_util_1.inspect)(await run("SELECT 'assent:' || coalesce(nullif(current_setting('assent.probe', true), ''), " +
        "'idle')"));
    const [, state] = /assent:(busy|idle)/.exec(rows) ?? [];
    // Without rows, only a failing statement reveals the state, at the cost of a line in the server's log.
    return state ? state === 'busy' : run('SAVEPOINT assent_probe').then(() => true, () => false);
}

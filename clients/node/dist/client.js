"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Client = void 0;
// The exported client: the core API, with support for pools, frameworks and HTTP servers.
const client_js_1 = require("./api/client.js");
const connect_js_1 = require("./api/connect.js");
const join_js_1 = require("./api/join.js");
const checkouts_js_1 = require("./compat/checkouts.js");
const sources_js_1 = require("./compat/sources.js");
const middleware_js_1 = require("./integrations/http/middleware.js");
const sources_js_2 = require("./integrations/pools/sources.js");
const members_js_1 = require("./integrations/scopes/members.js");
const scope_js_1 = require("./integrations/scopes/scope.js");
const enlistments_js_1 = require("./transaction/enlistments.js");
const errors_js_1 = require("./values/errors.js");
const options_js_1 = require("./values/options.js");
class Client extends client_js_1.CoreClient {
    #links;
    constructor(options = {}) {
        const links = (0, connect_js_1.connect)(options, { poolOf: sources_js_1.patchedPoolOf, makeGuard: checkouts_js_1.guardCheckouts });
        super(links);
        this.#links = links;
    }
    async scope(sources, work, options = {}, ...extra) {
        (0, options_js_1.checkNoMore)('client.scope(sources, work, options)', extra);
        (0, scope_js_1.checkScope)(work, options);
        const participants = (0, scope_js_1.participantsOf)(this.#links, sources, options);
        const { context, key, fingerprint, label, signal } = options;
        if (context !== undefined) {
            const members = new members_js_1.Members(participants, work);
            const result = await (0, join_js_1.join)(this.#links, context, (tx) => members.work(tx), { key, fingerprint, label, signal })
                .catch(async (error) => { throw await members.fail(error); });
            await members.succeed();
            return result;
        }
        return this.attempt({ ...options, localFirst: true }, () => {
            const members = new members_js_1.Members(participants, work);
            return {
                work: (tx) => members.work(tx),
                finish: async (run) => 'result' in run ? members.succeed().then(() => run) :
                    { ...run, error: await members.fail(run.error) },
            };
        });
    }
    /** Prepares a pool of pg, mysql2 or mariadb for `scope`, if a framework hides it: Prisma, Kysely and MikroORM do.
     * Outside a scope the pool works as before. Returns `pool`. */
    manage(pool) {
        if (this.#links.testMode)
            return pool;
        const shared = (0, sources_js_2.manage)(pool);
        if (!shared)
            throw (0, errors_js_1.invalid)('manage: pass a pool of pg, mysql2 or mariadb');
        (0, sources_js_1.patchSource)(pool, shared); // It may be a Drizzle instance whose pool is attached.
        return pool;
    }
    /** Makes a pool of pg or mysql2, or an instance of Knex, Drizzle, TypeORM or Sequelize, take part in every
     * transaction and join of this client that uses it. For Kysely, pass the dialect's pool. Returns `source`. */
    attach(resource, source, options = {}) {
        (0, enlistments_js_1.checkEnlistOptions)('attach', options);
        if ((0, sources_js_2.isPoolCluster)(source)) {
            throw (0, errors_js_1.invalid)('attach: a pool cluster spans several databases; attach and use one result of cluster.of(name)');
        }
        const pool = (0, sources_js_1.patchedPoolOf)(source);
        if (!pool || typeof resource !== 'string') {
            throw (0, errors_js_1.invalid)('attach: pass a resource name, and a pool of pg or mysql2 or an instance of Knex, Drizzle (on a ' +
                'pool), TypeORM or Sequelize; a single connection belongs in the option connections');
        }
        const attached = pool.attachments.get(this.#links)?.resource ?? resource;
        if (attached !== resource)
            throw (0, errors_js_1.invalid)(`this pool is attached as ${attached}: use another one for ${resource}`);
        pool.attachments.set(this.#links, { resource, options });
        this.#links.attached.add(resource);
        return source;
    }
    /** Express-style middleware: a request with the header `assent-transaction` is handled as a join. */
    middleware(options = {}) { return (0, middleware_js_1.middleware)(this.#links, options); }
}
exports.Client = Client;

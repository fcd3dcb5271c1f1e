"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Client = void 0;
// The exported client: the core API, with support for pools, frameworks and HTTP servers.
const client_js_1 = require("../api/client.js");
const connect_js_1 = require("../api/connect.js");
const enlistments_js_1 = require("../transaction/enlistments.js");
const errors_js_1 = require("../values/errors.js");
const middleware_js_1 = require("./middleware.js");
const sources_js_1 = require("./sources.js");
class Client extends client_js_1.CoreClient {
    #links;
    constructor(options = {}) {
        const links = (0, connect_js_1.connect)(options, sources_js_1.poolOf);
        super(links);
        this.#links = links;
    }
    /** Makes a pool of pg or mysql2, or an instance of Knex, Drizzle, TypeORM or Sequelize, take part in every
     * transaction and join of this client that uses it. For Kysely, pass the dialect's pool. Returns `source`. */
    attach(resource, source, options = {}) {
        (0, enlistments_js_1.checkEnlistOptions)('attach', options);
        if ((0, sources_js_1.isPoolCluster)(source)) {
            throw (0, errors_js_1.invalid)('attach: a pool cluster spans several databases; attach and use one result of cluster.of(name)');
        }
        const pool = (0, sources_js_1.poolOf)(source);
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

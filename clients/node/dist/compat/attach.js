"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.attach = attach;
const sources_js_1 = require("../integrations/pools/sources.js");
const enlistments_js_1 = require("../transaction/enlistments.js");
const errors_js_1 = require("../values/errors.js");
const sources_js_2 = require("./sources.js");
function attach(links, resource, source, options) {
    (0, enlistments_js_1.checkEnlistOptions)('attach', options);
    if ((0, sources_js_1.isPoolCluster)(source)) {
        throw (0, errors_js_1.invalid)('attach: a pool cluster spans several databases; attach and use one result of cluster.of(name)');
    }
    const pool = (0, sources_js_2.patchedPoolOf)(source);
    if (!pool || typeof resource !== 'string') {
        throw (0, errors_js_1.invalid)('attach: pass a resource name, and a pool of pg or mysql2 or an instance of Knex, Drizzle (on a ' +
            'pool), TypeORM or Sequelize; a single connection belongs in the option connections');
    }
    const attached = pool.attachments.get(links)?.resource ?? resource;
    if (attached !== resource)
        throw (0, errors_js_1.invalid)(`this pool is attached as ${attached}: use another one for ${resource}`);
    pool.attachments.set(links, { resource, options });
    links.attached.add(resource);
}

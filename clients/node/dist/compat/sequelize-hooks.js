"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.patchSequelize = patchSequelize;
const shared_pool_js_1 = require("../integrations/pools/shared-pool.js");
const library_internals_js_1 = require("../values/library-internals.js");
const patch_js_1 = require("../values/patch.js");
function patchSequelize(sequelize) {
    (0, patch_js_1.patch)(sequelize.getQueryInterface(), 'commitTransaction', async (original, args) => {
        const local = args[0];
        const tx = (0, shared_pool_js_1.transactionOf)(local.connection);
        if (!tx)
            return original(...args);
        const hooks = (0, library_internals_js_1.commitHooksOf)(local).splice(0).map((hook) => () => hook.call(local, local));
        const result = await original(...args);
        if (local.parent)
            (0, library_internals_js_1.commitHooksOf)(local.parent).push(...hooks);
        else
            for (const hook of hooks)
                tx.afterCommit(hook);
        return result;
    });
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.shareTypeorm = shareTypeorm;
// TypeORM's driver creates its pools itself, and lends from them through two methods.
const library_internals_js_1 = require("../../values/library-internals.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const checkout_hooks_js_1 = require("./checkout-hooks.js");
const shared_pool_js_1 = require("./shared-pool.js");
const connectionIn = (obtained) => Array.isArray(obtained) ? obtained[0] : obtained;
function shareTypeorm(source) {
    (0, library_internals_js_1.checkSupported)('TypeORM', source);
    const { driver, options } = source;
    const wrapped = (0, checkout_hooks_js_1.isReplaced)(driver, 'obtainMasterConnection');
    const hook = () => {
        if (wrapped)
            return 'a wrapper of obtainMasterConnection()';
        const { master, pool } = driver;
        return master ? (0, checkout_hooks_js_1.hookOfDriverPool)(master, 'connect') : pool && (0, checkout_hooks_js_1.hookOfDriverPool)(pool, 'getConnection');
    };
    const shared = new shared_pool_js_1.SharedPool(async () => {
        const connection = connectionIn(await driver.obtainMasterConnection());
        return { connection, release: (closed) => { connection.release(closed); } };
    }, hook, options.isolationLevel);
    for (const method of ['obtainMasterConnection', 'obtainSlaveConnection']) {
        (0, patch_js_1.patch)(driver, method, async (original) => {
            const handle = await shared.borrow();
            if (handle)
                return options.type === 'postgres' ? [handle, handle.release] : handle;
            const obtained = await shared.waitFor(original);
            shared.watch(connectionIn(obtained));
            return obtained;
        });
    }
    // Entity listeners and subscribers run inside the local transaction of these methods.
    for (const method of ['transaction', 'save', 'remove', 'softRemove', 'recover']) {
        (0, patch_js_1.patch)(source.manager, method, (original, args) => (0, scope_js_1.inLocalCall)(() => original(...args)));
    }
    return shared;
}

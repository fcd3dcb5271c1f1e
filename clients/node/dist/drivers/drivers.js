"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.unwrap = unwrap;
exports.driverOf = driverOf;
// Recognizes a connection's driver by its methods.
const library_internals_js_1 = require("../values/library-internals.js");
const patch_js_1 = require("../values/patch.js");
const handle_js_1 = require("./handle.js");
const mysql2_driver_js_1 = require("./mysql2-driver.js");
const pg_driver_js_1 = require("./pg-driver.js");
const promise_driver_js_1 = require("./promise-driver.js");
const drivers = new WeakMap();
const isMysql2 = (connection) => (0, patch_js_1.can)(connection, 'addCommand') || (0, patch_js_1.can)(connection, 'unprepare', 'promise');
function create(connection) {
    if ('connectionId' in connection && (0, patch_js_1.can)(connection, 'run', 'close'))
        return (0, promise_driver_js_1.customDriver)(connection);
    if (isMysql2(connection))
        return (0, mysql2_driver_js_1.mysql2Driver)(connection);
    if ('threadId' in connection) {
        const usable = (0, patch_js_1.can)(connection, 'query', 'destroy') && !(0, library_internals_js_1.isPackageMysql)(connection);
        return usable ? (0, promise_driver_js_1.mariadbDriver)(connection) : undefined;
    }
    const usable = (0, patch_js_1.can)(connection, 'query', 'end') || (0, patch_js_1.can)(connection, 'query', 'release');
    return usable ? (0, pg_driver_js_1.pgDriver)(connection) : undefined;
}
/** The connection inside a promise wrapper of mysql2; any other connection is returned as it is. */
function unwrap(given) {
    const { connection } = given;
    return connection && isMysql2(connection) ? connection : given;
}
function driverOf(given) {
    const connection = unwrap(given);
    if ((0, handle_js_1.borrowerOf)(connection))
        return undefined;
    if (!drivers.has(connection))
        drivers.set(connection, create(connection));
    return drivers.get(connection);
}

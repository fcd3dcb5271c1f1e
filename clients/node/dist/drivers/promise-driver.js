"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.sqlIn = sqlIn;
exports.mariadbDriver = mariadbDriver;
exports.customDriver = customDriver;
// Intercepts connections whose methods take SQL and return promises: those of the package mariadb, and OwnConnection.
const errors_js_1 = require("../values/errors.js");
const patch_js_1 = require("../values/patch.js");
const borrower_js_1 = require("./borrower.js");
/** The SQL of a call's first argument, which is a string or an object of options. */
function sqlIn(first) {
    const text = first?.sql ?? first;
    return typeof text === 'string' ? text : undefined;
}
function intercept(connection, method, fixedSql) {
    (0, patch_js_1.patch)(connection, method, (original, args) => {
        const sql = fixedSql ?? sqlIn(args[0]) ?? '';
        const recipient = (0, borrower_js_1.recipientFor)(connection, sql);
        if (!recipient)
            return original(...args);
        const { promise, resolve, reject } = Promise.withResolvers();
        recipient.submit({
            sql,
            start: (done) => {
                Promise.resolve((0, borrower_js_1.callAs)('unguarded', () => original(...args))).then((result) => {
                    done();
                    resolve(result);
                }, (error) => {
                    done(error ?? new Error('the driver rejected the statement'));
                    reject(error);
                });
            },
            succeed: () => { resolve({ affectedRows: 0, warningStatus: 0 }); },
            fail: reject,
        });
        return promise;
    });
}
function mariadbDriver(connection) {
    for (const method of ['query', 'execute', 'batch'])
        intercept(connection, method);
    for (const [method, sql] of Object.entries({ beginTransaction: 'BEGIN', commit: 'COMMIT', rollback: 'ROLLBACK' })) {
        intercept(connection, method, sql);
    }
    for (const method of ['queryStream', 'prepare', 'importFile', 'reset', 'changeUser']) {
        (0, patch_js_1.patch)(connection, method, (original, args) => {
            const recipient = (0, borrower_js_1.recipientFor)(connection, sqlIn(args[0]) ?? method);
            if (!recipient)
                return original(...args);
            const error = (0, errors_js_1.invalid)(`${method}() of this driver cannot be guarded in a transaction: use query() or execute()`);
            recipient.submit({ sql: method, kind: 'write', start: (done) => { done(error); }, succeed: patch_js_1.ignore, fail: patch_js_1.ignore });
            throw error;
        });
    }
    return {
        connection, family: 'mysql', serverVersion: connection.serverVersion?.(),
        run: async (sql) => await (0, borrower_js_1.callAs)('unguarded', () => connection.query(sql)),
        close: () => { connection.destroy(); },
    };
}
function customDriver(connection) {
    if (Object.isExtensible(connection))
        intercept(connection, 'run');
    return {
        connection, family: 'custom',
        run: async (sql) => (0, borrower_js_1.callAs)('unguarded', () => connection.run(sql)),
        close: () => connection.close(),
    };
}

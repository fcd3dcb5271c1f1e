"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.mysql2Driver = mysql2Driver;
// Intercepts a connection of mysql2 at addCommand, through which queries, streams and prepared statements of both
// the promise and the callback API pass.
const node_async_hooks_1 = require("node:async_hooks");
const library_internals_js_1 = require("../values/library-internals.js");
const patch_js_1 = require("../values/patch.js");
const borrower_js_1 = require("./borrower.js");
const SERVER_STATUS_IN_TRANS = 1;
function toOperation(connection, command) {
    const context = new node_async_hooks_1.AsyncResource('assent.query');
    const { emitter, sql, harmless } = command;
    const streams = !command.callback;
    let finished = patch_js_1.ignore;
    let replied = false;
    command.wrapCallback((original, args) => {
        if (replied)
            return;
        replied = true;
        finished(args[0]);
        context.runInAsyncScope(original, undefined, ...args);
    });
    (0, patch_js_1.patch)(emitter, 'emit', (original, args) => {
        if (streams && (args[0] === 'error' || args[0] === 'end'))
            finished(args[1]);
        return context.runInAsyncScope(original, undefined, ...args);
    });
    const reply = (error, result) => {
        if (command.disabled)
            return;
        if (command.callback)
            command.callback(error, result);
        else
            emitter.emit(error ? 'error' : 'result', error ?? result);
        emitter.emit('end');
    };
    return {
        sql: typeof sql === 'string' ? sql : harmless ? 'prepare() or ping()' : 'changeUser() or reset()',
        kind: typeof sql === 'string' ? undefined : harmless ? 'protocol' : 'forbidden',
        streams,
        start: (done) => {
            finished = done;
            if (command.disabled)
                done();
            else
                (0, borrower_js_1.callAs)('unguarded', () => connection.addCommand(emitter));
        },
        succeed: () => { reply(null, { fieldCount: 0, affectedRows: 0, insertId: 0, info: '', warningStatus: 0 }); },
        fail: reply,
    };
}
function mysql2Driver(connection) {
    (0, library_internals_js_1.checkSupported)('mysql2', connection);
    let commands = 0;
    let idleAfter = -1; // The number of the last command whose reply showed no open transaction.
    (0, patch_js_1.patch)(connection, 'addCommand', (original, args) => {
        ++commands;
        const command = new library_internals_js_1.Mysql2Command(args[0]);
        const recipient = (0, borrower_js_1.recipientFor)(connection, typeof command.sql === 'string' ? command.sql : undefined);
        return (0, borrower_js_1.callAs)(undefined, () => {
            if (!recipient || command.closes)
                return original(command.emitter);
            recipient.submit(toOperation(connection, command));
            return command.emitter;
        });
    });
    const { addCommand } = connection;
    // These throw before there is a command, for example if a parameter is undefined.
    for (const name of ['query', 'execute']) {
        (0, patch_js_1.patch)(connection, name, (original, args) => {
            try {
                // A closed connection returns nothing, but pool.query() needs the command that it has passed.
                return original(...args) ?? ((0, patch_js_1.can)(args[0], 'once') ? args[0] : undefined);
            }
            catch (error) {
                (0, borrower_js_1.recipientFor)(connection)?.submit({ sql: name, kind: 'write', start: (done) => { done(error); }, succeed: patch_js_1.ignore, fail: patch_js_1.ignore });
                throw error;
            }
        });
    }
    return {
        connection, family: 'mysql',
        run: (sql) => new Promise((resolve, reject) => {
            const number = commands + 1;
            (0, borrower_js_1.callAs)('unguarded', () => connection.query({ sql, nestTables: false }, (error, result) => {
                const { serverStatus = SERVER_STATUS_IN_TRANS } = (result ?? {});
                if (!(serverStatus & SERVER_STATUS_IN_TRANS))
                    idleAfter = number;
                if (error)
                    reject(error);
                else
                    resolve(result);
            }));
        }),
        isIdle: () => idleAfter === commands,
        // mysql2 replaces the method when the connection closes.
        interceptsAll: () => connection.addCommand === addCommand,
        close: () => {
            connection.destroy();
            connection.stream?.destroy(); // destroy() only half-closes the socket, which a paused stream would keep open.
        },
    };
}

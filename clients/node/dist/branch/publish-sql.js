"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.publishStatement = publishStatement;
exports.publishOn = publishOn;
exports.withRemedy = withRemedy;
const driver_errors_js_1 = require("../drivers/driver-errors.js");
const errors_js_1 = require("../values/errors.js");
const POSTGRES = 'SELECT public.assent_publish_message($1::text, $2::text, $3::bytea, $4::text, $5::text, $6::text, ' +
    '$7::text, $8::boolean)';
const MYSQL = 'CALL assent_publish_message(?, ?, ?, ?, ?, ?, ?, ?)';
/** The routine is missing, or the user may not execute it. */
const UNUSABLE = /^(42883$|42501$|1305\/|1370\/)/;
function publishStatement(message, postgres) {
    const { destination, key, payload, headers, contentType, route, id } = message;
    const json = Object.keys(headers).length > 0 ? JSON.stringify(headers) : null;
    const parameters = [destination, key, payload?.bytes ?? null, json, contentType, route, id, payload === null];
    if (postgres)
        return { sql: POSTGRES, parameters };
    // Text would be converted to the connection's character set.
    return { sql: MYSQL, parameters: parameters.map((one) => typeof one === 'string' ? Buffer.from(one) : one) };
}
/** Hexadecimal literals mean the same in every character set and string syntax. */
function withLiterals({ sql, parameters }, postgres) {
    let next = 0;
    return sql.replace(/\$\d|\?/g, () => {
        const value = parameters[next++] ?? null;
        if (value === null || typeof value === 'boolean')
            return String(value);
        const hex = Buffer.from(value).toString('hex');
        if (!postgres)
            return `X'${hex}'`;
        return typeof value === 'string' ? `convert_from(decode('${hex}', 'hex'), 'UTF8')` : `decode('${hex}', 'hex')`;
    });
}
/** `submit` passes the statement to the connection's guard. */
function publishOn(branch, message, submit) {
    const { held: { driver }, postgres } = branch;
    const statement = publishStatement(message, postgres);
    const { sql, parameters } = statement;
    const { promise, resolve, reject: fail } = Promise.withResolvers();
    const succeed = () => { resolve(undefined); };
    submit({ sql, kind: 'write', succeed, fail, start: (done) => {
            (driver.runWith?.(sql, parameters) ?? driver.run(withLiterals(statement, postgres))).then(() => {
                done();
                succeed();
            }, (error) => {
                done(error ?? new Error('the driver rejected the statement'));
                fail(error);
            });
        } });
    return promise;
}
const databaseCodeOf = (error) => error instanceof errors_js_1.AssentError ?
    [error.errno, error.sqlState].filter(Boolean).join('/') : (0, driver_errors_js_1.causesOf)(error).map(driver_errors_js_1.codeOf).find(Boolean) ?? '';
/** Adds the remedy if the routine cannot be called. That error has no gtrid, so no AbortedError replaces it. */
function withRemedy(error, resource) {
    const databaseCode = databaseCodeOf(error);
    if (!UNUSABLE.test(databaseCode))
        return error;
    return new errors_js_1.StatementError('publish: the routine assent_publish_message is missing or not executable in ' +
        `${resource}: run \`assentctl resource init ${resource} --outbox\`, with --upgrade if it has an older outbox, ` +
        `and grant EXECUTE on that routine (${(0, errors_js_1.messageOf)(error)})`, { resource, databaseCode, cause: error });
}

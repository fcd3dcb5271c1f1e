"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.originOf = originOf;
exports.compareOrigins = compareOrigins;
// Distinguishes the retry of a keyed join from another service's request with the same key. The leader cannot if a
// service has no name, and a default fingerprint would differ from that of a replica of 0.4.0. The first join therefore
// stores its origin after its result, where 0.4.0 ignores it.
const node_crypto_1 = require("node:crypto");
const node_fs_1 = require("node:fs");
const node_path_1 = require("node:path");
const digest = (text) => text ? (0, node_crypto_1.createHash)('sha256').update(text).digest().readInt32BE() : 0;
function packageNameIn(directory) {
    try {
        return JSON.parse((0, node_fs_1.readFileSync)((0, node_path_1.join)(directory, 'package.json'), 'utf8')).name;
    }
    catch {
        return undefined;
    }
}
/** The main script's package and its path in it, which do not depend on where a replica is installed. */
function programName() {
    const script = (process.argv[1] ?? '').replace(/\.[cm]?[jt]s$/, '');
    for (let directory = script; directory !== (0, node_path_1.dirname)(directory); directory = (0, node_path_1.dirname)(directory)) {
        const name = packageNameIn(directory);
        if (typeof name === 'string')
            return `${name}:${(0, node_path_1.relative)(directory, script)}`;
    }
    return (0, node_path_1.basename)(script);
}
const PROCESS = digest((0, node_crypto_1.randomUUID)());
let program;
/** `handler` is the application's function, and `host` the request's header Host. */
function originOf({ service, worker }, handler, host = '') {
    program ??= digest(programName());
    return [digest(service), program, PROCESS, digest(worker.process), digest(String(handler)), digest(host)];
}
/** `unproven`: nothing distinguishes the two from replicas of one service. `first` is unset for a join of 0.4.0. */
function compareOrigins(first, second) {
    const [name, ownProgram, ownProcess, client, handler, host] = second;
    if (!first)
        return name ? 'same' : 'unproven';
    const [firstName, firstProgram, firstProcess, firstClient, firstHandler, firstHost] = first;
    if ((name && firstName) || client === firstClient)
        return 'same';
    // In another process, another function may be a later version.
    const differs = ownProgram !== firstProgram || (ownProcess === firstProcess && handler !== firstHandler) ||
        (firstHost !== 0 && host !== firstHost);
    return differs ? 'different' : 'unproven';
}

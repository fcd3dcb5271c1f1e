"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.defaultAgent = void 0;
exports.coordinatorAddresses = coordinatorAddresses;
exports.agentAddresses = agentAddresses;
// Lists of server addresses, from an option or from the environment.
const channel_js_1 = require("./channel.js");
/** A blank variable counts as unset. */
const agentsVariable = () => process.env.ASSENT_AGENTS?.trim() || undefined;
/** The fallback of a client that has no configured agents. */
const defaultAgent = (given) => (given ?? agentsVariable()) === undefined ? '127.0.0.1:7410' : undefined;
exports.defaultAgent = defaultAgent;
/** Returns the name for errors, and the entries. */
function readList(option, given, fromEnvironment) {
    const value = given ?? fromEnvironment;
    return [given === value ? option : `ASSENT_${option.toUpperCase()}`,
        typeof value === 'string' ? value.split(',').map((entry) => entry.trim()) : value];
}
function coordinatorAddresses(given) {
    // An empty variable is an error, because the default may be another cluster.
    const [name, list] = readList('coordinators', given, process.env.ASSENT_COORDINATORS ?? '127.0.0.1:7400');
    for (const address of list)
        (0, channel_js_1.checkEndpoint)(name, address);
    return list;
}
const isList = (addresses) => typeof addresses !== 'object' || Array.isArray(addresses);
function resourceAgents(resource, given) {
    const list = Array.isArray(given) && given.length > 0 ? given : [given];
    return list.map((address) => {
        (0, channel_js_1.checkEndpoint)(`agents.${resource}`, address);
        return address;
    });
}
/** Returns the agents by resource, and those for all other resources. */
function agentAddresses(given) {
    if (!isList(given)) {
        return [new Map(Object.entries(given).map(([resource, list]) => [resource, resourceAgents(resource, list)])), []];
    }
    const [name, entries] = readList('agents', given, agentsVariable() ?? []);
    const byResource = new Map();
    const others = [];
    for (const entry of entries) {
        const [, resource, address = entry] = /^([^\s:=]+)\s*=\s*(.+)$/.exec(entry) ?? [];
        (0, channel_js_1.checkEndpoint)(name, address);
        if (resource)
            byResource.set(resource, [...byResource.get(resource) ?? [], address]);
        else
            others.push(address);
    }
    return [byResource, others];
}

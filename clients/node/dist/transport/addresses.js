"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.defaultAgent = void 0;
exports.coordinatorAddresses = coordinatorAddresses;
exports.agentAddresses = agentAddresses;
// Lists of server addresses, from an option or from the environment.
const channel_js_1 = require("./channel.js");
/** The fallback of a client that has no configured agents. */
const defaultAgent = (given) => (given ?? process.env.ASSENT_AGENTS) === undefined ? '127.0.0.1:7410' : undefined;
exports.defaultAgent = defaultAgent;
/** Returns the name for errors, and the entries. An empty variable is an error, not a request for the default. */
function readList(option, given, byDefault) {
    const variable = `ASSENT_${option.toUpperCase()}`;
    const value = given ?? process.env[variable] ?? byDefault;
    return [given === value ? option : variable,
        typeof value === 'string' ? value.split(',').map((entry) => entry.trim()) : value];
}
function coordinatorAddresses(given) {
    const [name, list] = readList('coordinators', given, '127.0.0.1:7400');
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
    const [name, entries] = readList('agents', given, []);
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

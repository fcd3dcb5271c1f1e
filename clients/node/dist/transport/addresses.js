"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.defaultAgent = void 0;
exports.addressList = addressList;
// Lists of server addresses, from an option or from the environment.
const channel_js_1 = require("./channel.js");
const DEFAULTS = { coordinators: '127.0.0.1:7400', agents: [] };
/** The fallback of a client that has no configured agents. */
const defaultAgent = (given) => (given ?? process.env.ASSENT_AGENTS) === undefined ? '127.0.0.1:7410' : undefined;
exports.defaultAgent = defaultAgent;
/** A string separates its addresses with commas. An empty variable is an error, not a request for the default. */
function addressList(option, given) {
    const variable = `ASSENT_${option.toUpperCase()}`;
    const value = given ?? process.env[variable] ?? DEFAULTS[option];
    const list = typeof value === 'string' ? value.split(',').map((address) => address.trim()) : value;
    for (const address of list)
        (0, channel_js_1.checkEndpoint)(given === value ? option : variable, address);
    return list;
}

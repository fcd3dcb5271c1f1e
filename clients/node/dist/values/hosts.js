"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.HostList = exports.parseUrl = void 0;
// The hosts that receive a transaction's context (docs/guides/calls.md).
const node_util_1 = require("node:util");
const errors_js_1 = require("./errors.js");
const VARIABLE = 'ASSENT_PROPAGATE_TO';
const ENTRY = /^(?:(\*\.)?([\w-]+(?:\.[\w-]+)*)\.?|(\[[\da-f:.]+\]))(?::(\d{1,5}))?$/i;
const DEFAULT_PORTS = { 'http:': 80, 'https:': 443 };
const parseUrl = (text, base) => URL.parse(text, base?.href) ?? undefined;
exports.parseUrl = parseUrl;
function parseEntry(setting, text) {
    const [, wildcard, domain, address, digits] = (typeof text === 'string' ? ENTRY.exec(text.trim()) : null) ?? [];
    const name = address ? (0, exports.parseUrl)(`http://${address}`)?.hostname : domain?.toLowerCase();
    const port = digits === undefined ? undefined : Number(digits);
    if (name && (port === undefined || (port > 0 && port <= 65_535)))
        return { name, below: Boolean(wildcard), port };
    throw (0, errors_js_1.invalid)(`${setting} contains ${(0, node_util_1.inspect)(text)}: list hosts without a scheme or a path, such as stock, ` +
        'stock:8000, *.shop or [fd00::7]');
}
class HostList {
    #entries;
    /** The option replaces the variable. */
    constructor(option) {
        const given = option ?? process.env[VARIABLE] ?? '';
        const setting = given === option ? 'propagateTo' : VARIABLE;
        this.#entries = (typeof given === 'string' ? given.split(',') : [given].flat())
            .filter((text) => typeof text !== 'string' || text.trim() !== '')
            .map((text) => parseEntry(setting, text));
    }
    get empty() { return this.#entries.length === 0; }
    includes(url) {
        const byDefault = DEFAULT_PORTS[url.protocol];
        const host = url.hostname.replace(/\.$/, '');
        return byDefault !== undefined && this.#entries.some(({ name, below, port }) => (below ? host.endsWith(`.${name}`) : host === name) &&
            (port === undefined || port === Number(url.port || byDefault)));
    }
}
exports.HostList = HostList;

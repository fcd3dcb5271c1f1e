// The hosts that receive a transaction's context (docs/guides/calls.md).
import {inspect} from 'node:util';
import {invalid} from './errors.js';

const VARIABLE = 'ASSENT_PROPAGATE_TO';
const ENTRY = /^(?:(\*\.)?([\w-]+(?:\.[\w-]+)*)\.?|(\[[\da-f:.]+\]))(?::(\d{1,5}))?$/i;
const DEFAULT_PORTS: Partial<Record<string, number>> = {'http:': 80, 'https:': 443};

interface Entry {
  readonly name: string;
  /** It matches the hosts below `name`. */
  readonly below: boolean;
  readonly port: number | undefined;
}

export const parseUrl = (text: string, base?: URL): URL | undefined => URL.parse(text, base?.href) ?? undefined;

function parseEntry(setting: string, text: unknown): Entry {
  const [, wildcard, domain, address, digits] = (typeof text === 'string' ? ENTRY.exec(text.trim()) : null) ?? [];
  const name = address ? parseUrl(`http://${address}`)?.hostname : domain?.toLowerCase();
  const port = digits === undefined ? undefined : Number(digits);
  if (name && (port === undefined || (port > 0 && port <= 65_535))) return {name, below: Boolean(wildcard), port};
  throw invalid(`${setting} contains ${inspect(text)}: list hosts without a scheme or a path, such as stock, ` +
    'stock:8000, *.shop or [fd00::7]');
}

export class HostList {
  readonly #entries: readonly Entry[];

  /** The option replaces the variable. */
  constructor(option: string | readonly string[] | undefined) {
    const given = option ?? process.env[VARIABLE] ?? '';
    const setting = given === option ? 'propagateTo' : VARIABLE;
    this.#entries = (typeof given === 'string' ? given.split(',') : [given].flat())
      .filter((text: unknown) => typeof text !== 'string' || text.trim() !== '')
      .map((text) => parseEntry(setting, text));
  }

  get empty(): boolean { return this.#entries.length === 0; }

  includes(url: URL): boolean {
    const byDefault = DEFAULT_PORTS[url.protocol];
    const host = url.hostname.replace(/\.$/, '');
    return byDefault !== undefined && this.#entries.some(({name, below, port}) =>
      (below ? host.endsWith(`.${name}`) : host === name) &&
      (port === undefined || port === Number(url.port || byDefault)));
  }
}

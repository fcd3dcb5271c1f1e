// Lists of server addresses, from an option or from the environment.
import {checkEndpoint} from './channel.js';

const DEFAULTS = {coordinators: '127.0.0.1:7400', agents: []};

/** The fallback of a client that has no configured agents. */
export const defaultAgent = (given: unknown): string | undefined =>
  (given ?? process.env.ASSENT_AGENTS) === undefined ? '127.0.0.1:7410' : undefined;

/** A string separates its addresses with commas. An empty variable is an error, not a request for the default. */
export function addressList(option: keyof typeof DEFAULTS, given: string | readonly string[] | undefined):
  readonly string[] {
  const variable = `ASSENT_${option.toUpperCase()}`;
  const value = given ?? process.env[variable] ?? DEFAULTS[option];
  const list = typeof value === 'string' ? value.split(',').map((address) => address.trim()) : value;
  for (const address of list) checkEndpoint(given === value ? option : variable, address);
  return list;
}

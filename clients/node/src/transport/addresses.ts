// Lists of server addresses, from an option or from the environment.
import {checkEndpoint} from './channel.js';

/** A blank variable counts as unset. */
const agentsVariable = (): string | undefined => process.env.ASSENT_AGENTS?.trim() || undefined;

/** The fallback of a client that has no configured agents. */
export const defaultAgent = (given: unknown): string | undefined =>
  (given ?? agentsVariable()) === undefined ? '127.0.0.1:7410' : undefined;

type List = string | readonly string[];

/** The agents of each resource, or a list of `ADDRESS` and `RESOURCE=ADDRESS`: an array, or a string with commas. */
export type AgentAddresses = List | Readonly<Record<string, List>>;

/** Returns the name for errors, and the entries. */
function readList(option: string, given: List | undefined, fromEnvironment: List): [string, readonly string[]] {
  const value = given ?? fromEnvironment;
  return [given === value ? option : `ASSENT_${option.toUpperCase()}`,
    typeof value === 'string' ? value.split(',').map((entry) => entry.trim()) : value];
}

export function coordinatorAddresses(given: List | undefined): readonly string[] {
  // An empty variable is an error, because the default may be another cluster.
  const [name, list] = readList('coordinators', given, process.env.ASSENT_COORDINATORS ?? '127.0.0.1:7400');
  for (const address of list) checkEndpoint(name, address);
  return list;
}

const isList = (addresses: AgentAddresses | undefined): addresses is List | undefined =>
  typeof addresses !== 'object' || Array.isArray(addresses);

function resourceAgents(resource: string, given: unknown): string[] {
  const list: unknown[] = Array.isArray(given) && given.length > 0 ? given : [given];
  return list.map((address) => {
    checkEndpoint(`agents.${resource}`, address);
    return address;
  });
}

/** Returns the agents by resource, and those for all other resources. */
export function agentAddresses(given: AgentAddresses | undefined): [Map<string, readonly string[]>, string[]] {
  if (!isList(given)) {
    return [new Map(Object.entries(given).map(([resource, list]) => [resource, resourceAgents(resource, list)])), []];
  }
  const [name, entries] = readList('agents', given, agentsVariable() ?? []);
  const byResource = new Map<string, string[]>();
  const others: string[] = [];
  for (const entry of entries) {
    const [, resource, address = entry] = /^([^\s:=]+)\s*=\s*(.+)$/.exec(entry) ?? [];
    checkEndpoint(name, address);
    if (resource) byResource.set(resource, [...byResource.get(resource) ?? [], address]);
    else others.push(address);
  }
  return [byResource, others];
}

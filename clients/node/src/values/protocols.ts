// The values of the option `protocol`.

const ON_WIRE = {'2pc': 'UNSPECIFIED', '3pc': 'THREE_PHASE', parallel: 'UNSPECIFIED'} as const;

type Name = keyof typeof ON_WIRE;

export const isProtocol = (name: string): boolean => Object.hasOwn(ON_WIRE, name);

export const toProtocol = (name: Name = '2pc'): typeof ON_WIRE[Name] => ON_WIRE[name];

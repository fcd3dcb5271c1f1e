// The layers of clients/node/src. Each may import only those after it; `wire` is the runtime of the generated code.
// `compat` holds the code that only attached and enlisted sources need.
const LAYERS =
  ['compat', 'integrations', 'api', 'transaction', 'branch', 'drivers', 'transport', 'values', 'generated', 'wire'];
const SOURCES = '^clients/node/src/';
const TOP_LEVEL = `${SOURCES}(index|client)\\.`;

/** @type {(layers: string[]) => string} */
const within = (layers) => `${SOURCES}(${layers.join('|')})/`;

export default {
  forbidden: [
    {name: 'no-cycle', from: {}, to: {circular: true}},
    {name: 'no-unresolved-import', from: {}, to: {couldNotResolve: true}},
    {name: 'no-file-outside-the-layers', from: {}, to: {path: SOURCES, pathNot: [within(LAYERS), TOP_LEVEL]}},
    {
      name: 'no-compat-in-scopes',
      from: {path: within(['integrations/scopes'])}, to: {path: within(['compat']), reachable: true},
    },
    ...LAYERS.map((layer, index) => ({
      name: `layer-${layer}`, from: {path: within([layer])}, to: {path: SOURCES, pathNot: within(LAYERS.slice(index))},
    })),
  ].map((rule) => ({...rule, severity: 'error'})),
  options: {tsPreCompilationDeps: true, doNotFollow: {path: 'node_modules'}},
};

// The entry point for ES modules. It re-exports the CommonJS code, so that `instanceof` works across both module
// systems.
export * from './index.js';

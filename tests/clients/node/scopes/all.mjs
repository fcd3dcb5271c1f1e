// All tests of client.scope.
await import('./pools.mjs');
await import('./orms.mjs');
if (Number.parseInt(process.versions.node) >= 22) await import('./newest-orms.mjs');

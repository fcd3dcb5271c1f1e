// All tests of client.scope.
await import('./pools.mjs');
await import('./orms.mjs');
// Prisma and MikroORM need a current Node.js, and are only among the newest modules.
if (Number.parseInt(process.versions.node) >= 22) {
  await import('./newest-orms.mjs');
  await import('./differential.mjs');
}

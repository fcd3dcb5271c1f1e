// Implements `client.attach`.
import type {Links} from '../branch/links.js';
import type {EnlistOptions} from '../branch/pool.js';
import {isPoolCluster} from '../integrations/pools/sources.js';
import {checkEnlistOptions} from '../transaction/enlistments.js';
import {invalid} from '../values/errors.js';
import {patchedPoolOf} from './sources.js';

export function attach(links: Links, resource: string, source: object, options: EnlistOptions): void {
  checkEnlistOptions('attach', options);
  if (isPoolCluster(source)) {
    throw invalid('attach: a pool cluster spans several databases; attach and use one result of cluster.of(name)');
  }
  const pool = patchedPoolOf(source);
  if (!pool || typeof resource !== 'string') {
    throw invalid('attach: pass a resource name, and a pool of pg or mysql2 or an instance of Knex, Drizzle (on a ' +
      'pool), TypeORM or Sequelize; a single connection belongs in the option connections');
  }
  const attached = pool.attachments.get(links)?.resource ?? resource;
  if (attached !== resource) throw invalid(`this pool is attached as ${attached}: use another one for ${resource}`);
  pool.attachments.set(links, {resource, options});
  links.attached.add(resource);
}

// Recognizes a connection's driver by its methods.
import {isPackageMysql} from '../values/library-internals.js';
import {can} from '../values/patch.js';
import type {Driver} from './driver.js';
import {borrowerOf} from './handle.js';
import {mysql2Driver, type Mysql2Connection} from './mysql2-driver.js';
import {pgDriver, type PgClient} from './pg-driver.js';
import {customDriver, mariadbDriver, type MariadbConnection} from './promise-driver.js';

const drivers = new WeakMap<object, Driver | undefined>();

const isMysql2 = (connection: object): boolean =>
  can(connection, 'addCommand') || can(connection, 'unprepare', 'promise');

function create(connection: object): Driver | undefined {
  if ('connectionId' in connection && can(connection, 'run', 'close')) return customDriver(connection as never);
  if (isMysql2(connection)) return mysql2Driver(connection as Mysql2Connection);
  if ('threadId' in connection) {
    const usable = can(connection, 'query', 'destroy') && !isPackageMysql(connection);
    return usable ? mariadbDriver(connection as object as MariadbConnection) : undefined;
  }
  const usable = can(connection, 'query', 'end') || can(connection, 'query', 'release');
  return usable ? pgDriver(connection as PgClient) : undefined;
}

/** The connection inside a promise wrapper of mysql2; any other connection is returned as it is. */
export function unwrap(given: object): object {
  const {connection} = given as {connection?: object};
  return connection && isMysql2(connection) ? connection : given;
}

export function driverOf(given: object): Driver | undefined {
  const connection = unwrap(given);
  if (borrowerOf(connection)) return undefined;
  if (!drivers.has(connection)) drivers.set(connection, create(connection));
  return drivers.get(connection);
}

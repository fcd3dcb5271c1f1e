// Identifies to a coordinator the processes that can pass a request to each other: the workers of one primary of
// node:cluster.
import cluster from 'node:cluster';
import {createHash, randomBytes} from 'node:crypto';
import {hostname} from 'node:os';
import {isMainThread} from 'node:worker_threads';

let clients = 0;

/** One client in one process. */
export class Worker {
  readonly process = randomBytes(8).toString('hex');
  /** Windows has no Unix sockets that only one user can open. */
  readonly hasSiblings = cluster.isWorker && isMainThread && process.getuid !== undefined;
  /** The workers run the same program, so the order of creation identifies their corresponding clients. */
  readonly server = !this.hasSiblings ? this.process : createHash('sha256')
    .update(JSON.stringify([hostname(), process.ppid, process.cwd(), process.argv[1], ++clients])).digest('hex');
}

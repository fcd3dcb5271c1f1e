"use strict";
var __importDefault = (this && this.__importDefault) || function (mod) {
    return (mod && mod.__esModule) ? mod : { "default": mod };
};
Object.defineProperty(exports, "__esModule", { value: true });
exports.Worker = void 0;
// Identifies to a coordinator the processes that can pass a request to each other: the workers of one primary of
// node:cluster.
const node_cluster_1 = __importDefault(require("node:cluster"));
const node_crypto_1 = require("node:crypto");
const node_os_1 = require("node:os");
const node_worker_threads_1 = require("node:worker_threads");
let clients = 0;
/** One client in one process. */
class Worker {
    process = (0, node_crypto_1.randomBytes)(8).toString('hex');
    /** Windows has no Unix sockets that only one user can open. */
    hasSiblings = node_cluster_1.default.isWorker && node_worker_threads_1.isMainThread && process.getuid !== undefined;
    /** The workers run the same program, so the order of creation identifies their corresponding clients. */
    server = !this.hasSiblings ? this.process : (0, node_crypto_1.createHash)('sha256')
        .update(JSON.stringify([(0, node_os_1.hostname)(), process.ppid, process.cwd(), process.argv[1], ++clients])).digest('hex');
}
exports.Worker = Worker;

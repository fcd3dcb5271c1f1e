"use strict";
var __createBinding = (this && this.__createBinding) || (Object.create ? (function(o, m, k, k2) {
    if (k2 === undefined) k2 = k;
    var desc = Object.getOwnPropertyDescriptor(m, k);
    if (!desc || ("get" in desc ? !m.__esModule : desc.writable || desc.configurable)) {
      desc = { enumerable: true, get: function() { return m[k]; } };
    }
    Object.defineProperty(o, k2, desc);
}) : (function(o, m, k, k2) {
    if (k2 === undefined) k2 = k;
    o[k2] = m[k];
}));
var __setModuleDefault = (this && this.__setModuleDefault) || (Object.create ? (function(o, v) {
    Object.defineProperty(o, "default", { enumerable: true, value: v });
}) : function(o, v) {
    o["default"] = v;
});
var __importStar = (this && this.__importStar) || (function () {
    var ownKeys = function(o) {
        ownKeys = Object.getOwnPropertyNames || function (o) {
            var ar = [];
            for (var k in o) if (Object.prototype.hasOwnProperty.call(o, k)) ar[ar.length] = k;
            return ar;
        };
        return ownKeys(o);
    };
    return function (mod) {
        if (mod && mod.__esModule) return mod;
        var result = {};
        if (mod != null) for (var k = ownKeys(mod), i = 0; i < k.length; i++) if (k[i] !== "default") __createBinding(result, mod, k[i]);
        __setModuleDefault(result, mod);
        return result;
    };
})();
Object.defineProperty(exports, "__esModule", { value: true });
exports.queueMicrotask = exports.nextTick = exports.nextTurn = exports.setImmediate = exports.clearInterval = exports.setInterval = exports.clearTimeout = exports.setTimeout = exports.performance = void 0;
// The real clock and timers. A test runner's fake timers replace the globals, and would stall or expire transactions.
const timers = __importStar(require("node:timers"));
const promises = __importStar(require("node:timers/promises"));
const node_vm_1 = require("node:vm");
var node_perf_hooks_1 = require("node:perf_hooks");
Object.defineProperty(exports, "performance", { enumerable: true, get: function () { return node_perf_hooks_1.performance; } });
({ setTimeout: exports.setTimeout, clearTimeout: exports.clearTimeout, setInterval: exports.setInterval, clearInterval: exports.clearInterval, setImmediate: exports.setImmediate } = timers);
({ setImmediate: exports.nextTurn } = promises);
// No module exports these two. Jest may have faked them before it loads this file, but only in its own context.
({ nextTick: exports.nextTick, queueMicrotask: exports.queueMicrotask } = (0, node_vm_1.runInThisContext)('({nextTick: process.nextTick, queueMicrotask})'));

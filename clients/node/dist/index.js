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
exports.UnknownOutcomeError = exports.StatementError = exports.AtomicityViolatedError = exports.AssentError = exports.AbortedError = exports.outside = exports.nestAdapter = exports.decimal = exports.currentTransaction = exports.Client = exports.acknowledge = void 0;
// The public exports of the package.
const client_js_1 = require("./client.js");
const copies_js_1 = require("./values/copies.js");
const calls = __importStar(require("./integrations/calls/acknowledge.js"));
const nest = __importStar(require("./integrations/scopes/nest.js"));
const transactions = __importStar(require("./transaction/transaction.js"));
const decimals = __importStar(require("./values/decimal.js"));
const errors = __importStar(require("./values/errors.js"));
const scope = __importStar(require("./values/scope.js"));
const shared = (0, copies_js_1.shareAmongCopies)({
    Client: client_js_1.Client, errors, currentTransaction: transactions.currentTransaction, decimal: decimals.decimal,
    nestAdapter: nest.nestAdapter, outside: scope.outside, acknowledge: calls.acknowledge,
});
// One by one, because TypeDoc omits functions from a destructuring declaration.
exports.acknowledge = shared.acknowledge;
exports.Client = shared.Client;
exports.currentTransaction = shared.currentTransaction;
exports.decimal = shared.decimal;
exports.nestAdapter = shared.nestAdapter;
exports.outside = shared.outside;
exports.AbortedError = shared.errors.AbortedError;
exports.AssentError = shared.errors.AssentError;
exports.AtomicityViolatedError = shared.errors.AtomicityViolatedError;
exports.StatementError = shared.errors.StatementError;
exports.UnknownOutcomeError = shared.errors.UnknownOutcomeError;

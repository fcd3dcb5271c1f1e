"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.outside = exports.currentTransaction = exports.decimal = exports.UnknownOutcomeError = exports.StatementError = exports.AtomicityViolatedError = exports.AssentError = exports.AbortedError = exports.Client = void 0;
// What `import ... from 'assent'` gives.
var client_js_1 = require("./integrations/client.js");
Object.defineProperty(exports, "Client", { enumerable: true, get: function () { return client_js_1.Client; } });
var errors_js_1 = require("./values/errors.js");
Object.defineProperty(exports, "AbortedError", { enumerable: true, get: function () { return errors_js_1.AbortedError; } });
Object.defineProperty(exports, "AssentError", { enumerable: true, get: function () { return errors_js_1.AssentError; } });
Object.defineProperty(exports, "AtomicityViolatedError", { enumerable: true, get: function () { return errors_js_1.AtomicityViolatedError; } });
Object.defineProperty(exports, "StatementError", { enumerable: true, get: function () { return errors_js_1.StatementError; } });
Object.defineProperty(exports, "UnknownOutcomeError", { enumerable: true, get: function () { return errors_js_1.UnknownOutcomeError; } });
var decimal_js_1 = require("./values/decimal.js");
Object.defineProperty(exports, "decimal", { enumerable: true, get: function () { return decimal_js_1.decimal; } });
var transaction_js_1 = require("./transaction/transaction.js");
Object.defineProperty(exports, "currentTransaction", { enumerable: true, get: function () { return transaction_js_1.currentTransaction; } });
var scope_js_1 = require("./values/scope.js");
Object.defineProperty(exports, "outside", { enumerable: true, get: function () { return scope_js_1.outside; } });

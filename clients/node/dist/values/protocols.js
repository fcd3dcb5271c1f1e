"use strict";
// The values of the option `protocol`.
Object.defineProperty(exports, "__esModule", { value: true });
exports.toProtocol = exports.isProtocol = void 0;
const ON_WIRE = { '2pc': 'UNSPECIFIED', '3pc': 'THREE_PHASE', parallel: 'UNSPECIFIED' };
const isProtocol = (name) => Object.hasOwn(ON_WIRE, name);
exports.isProtocol = isProtocol;
const toProtocol = (name = '2pc') => ON_WIRE[name];
exports.toProtocol = toProtocol;

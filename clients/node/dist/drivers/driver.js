"use strict";
// The driver interface of the guard.
Object.defineProperty(exports, "__esModule", { value: true });

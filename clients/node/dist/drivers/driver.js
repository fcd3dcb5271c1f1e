"use strict";
// What the guard needs from a database driver.
Object.defineProperty(exports, "__esModule", { value: true });

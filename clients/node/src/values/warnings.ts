// Reports errors that must not replace a transaction's outcome.
import {inspect} from 'node:util';

export function warn(message: string, error?: unknown): void {
  process.emitWarning(message, {type: 'AssentWarning', detail: error === undefined ? undefined : inspect(error)});
}

// A reporter for `node --test`. If ASSENT_TEST_RESULTS names a file, appends one line per test to it: `passed NAME`,
// `failed NAME` or `skipped NAME: reason`. It prints nothing, so use it beside another reporter.
import {appendFileSync} from 'node:fs';

/** @type {(type: string, data: {name: string, skip?: string | boolean, todo?: string | boolean}) => string} */
function resultLine(type, {name, skip, todo}) {
  if (type === 'test:fail' && !todo) return `failed ${name}`;
  const reason = skip || todo;
  return reason ? `skipped ${name}: ${reason === true ? 'no reason given' : reason}` : `passed ${name}`;
}

/** @type {(events: AsyncIterable<{type: string, data: any}>) => AsyncGenerator<string>} */
export default async function* report(events) {
  const file = process.env.ASSENT_TEST_RESULTS;
  for await (const {type, data} of events) {
    const counts = type === 'test:fail' || (type === 'test:pass' && (data.details?.type !== 'suite' || data.skip));
    if (file && counts) appendFileSync(file, `${resultLine(type, data).replace(/\s+/g, ' ')}\n`);
  }
  yield '';
}

// Rates and latencies computed from successive samples of a coordinator's metrics.

/**
 * @typedef {{name: string, labels: Object<string, string>, value: number}} Series
 * @typedef {{at: number, node: string, series: Series[], continues?: boolean}} Sample `at` is in
 *   milliseconds; `continues` says that its counters are comparable with the previous sample's
 * @typedef {{count: number, quantile: function(number): number}} Distribution in seconds
 */

/** The time span of the charts, in milliseconds. */
export const spanMs = 120000;

/**
 * @param {string} text in Prometheus' format
 * @returns {Series[]}
 */
export function parse(text) {
  return text.split('\n').flatMap((line) => {
    const parts = /^(\w+)(?:\{(.*)\})? (\S+)/.exec(line);
    if (!parts) return [];
    const labels = {};
    for (const [, name, value] of (parts[2] || '').matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)) {
      labels[name] = value;
    }
    return [{ name: parts[1], labels, value: Number(parts[3]) }];
  });
}

/** @type {(series: Series, labels: Object<string, string>) => boolean} */
const fits = (series, labels) =>
  Object.entries(labels).every(([name, value]) => series.labels[name] === value);

/** Recent samples of the metrics, and their rates. */
export class History {
  constructor() {
    /** @type {Sample[]} */
    this.samples = [];
  }

  /** The counters of another node, or of a restarted one, begin at 0. @param {Sample} sample */
  add(sample) {
    const last = this.samples[this.samples.length - 1];
    const continues = Boolean(last) && last.node === sample.node && total(sample) >= total(last);
    this.samples.push({ ...sample, continues });
    while (sample.at - this.samples[0].at > spanMs) this.samples.shift();
  }

  /** The newest sample, and the oldest that is at most `ms` older, or else its predecessor. */
  ends(ms, end = this.samples.length - 1) {
    const last = this.samples[end];
    let first = end;
    const inReach = () => first === end || last.at - this.samples[first - 1].at <= ms;
    while (first > 0 && this.samples[first].continues && inReach()) --first;
    return { first: this.samples[first], last };
  }

  /** A counter's increase per second. */
  rate(name, labels, ms, end) {
    const { first, last } = this.ends(ms, end);
    if (!last || last.at === first.at) return 0;
    return ((sum(last, name, labels) - sum(first, name, labels)) * 1000) / (last.at - first.at);
  }

  /** @returns {Distribution} of a histogram's observations in the last `ms` */
  distribution(name, labels, ms, end) {
    const { first, last } = this.ends(ms, end);
    const before = first ? buckets(first, name, labels) : new Map();
    const grown = [...(last ? buckets(last, name, labels) : [])].map(([bound, count]) => ({
      bound,
      count: count - (before.get(bound) || 0),
    }));
    const count = grown.length ? grown[grown.length - 1].count : 0;
    return { count, quantile: (q) => quantile(grown, q * count) };
  }

  /** The values that a label has. */
  values(name, labels, label) {
    const last = this.samples[this.samples.length - 1];
    const all = (last ? last.series : [])
      .filter((series) => series.name === name && fits(series, labels))
      .map((series) => series.labels[label]);
    return [...new Set(all)].sort();
  }

  /** The value of a gauge or counter, summed over all matching series. */
  value(name, labels = {}) {
    const last = this.samples[this.samples.length - 1];
    return last ? sum(last, name, labels) : 0;
  }
}

function sum(sample, name, labels) {
  return sample.series
    .filter((series) => series.name === name && fits(series, labels))
    .reduce((all, series) => all + series.value, 0);
}

const total = (sample) => sum(sample, 'assent_transactions_begun_total', {});

function buckets(sample, name, labels) {
  const all = new Map();
  for (const series of sample.series) {
    if (series.name !== `${name}_bucket` || !fits(series, labels)) continue;
    const bound = Number(series.labels.le.replace('+Inf', 'Infinity'));
    all.set(bound, (all.get(bound) || 0) + series.value);
  }
  return new Map([...all].sort(([a], [b]) => a - b));
}

// Assumes a uniform distribution within each bucket.
function quantile(grown, rank) {
  let below = 0;
  let from = 0;
  for (const { bound, count } of grown) {
    if (count >= rank && count > below) {
      return bound === Infinity ? from : from + ((bound - from) * (rank - below)) / (count - below);
    }
    below = count;
    from = bound;
  }
  return 0;
}

/** "0.4 ms", "812 ms", "3.1 s", "48 s", "4 min". @param {number} ms */
export function duration(ms) {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 10000) return `${(ms / 1000).toFixed(1)} s`;
  if (ms < 60000) return `${Math.floor(ms / 1000)} s`;
  if (ms < 3600000) return `${Math.floor(ms / 60000)} min`;
  if (ms < 172800000) return `${Math.floor(ms / 3600000)} h`;
  return `${Math.floor(ms / 86400000)} days`;
}

/** @param {number} value a rate per second */
export function perSecond(value) {
  return value >= 10 || value === 0 ? String(Math.round(value)) : value.toFixed(1);
}

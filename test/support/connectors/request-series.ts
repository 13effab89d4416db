// Plays traffic through the output of real instrumentation libraries, as samples for `promtool`.
import { readText } from '../source-files.ts';

/** The requests per second of each kind, such as `/items` or `/checkout?do=fail`. */
export type Traffic = (second: number) => Record<string, number>;

/** One process that Prometheus scrapes. Times are seconds after the fix. */
export interface Target {
  /** The name of a file in `test/fixtures/request-metrics`. */
  library: string;
  traffic: Traffic;
  labels?: Record<string, string>;
  from?: number;
  to?: number;
  scrapeSeconds?: number;
  isScraped?(second: number): boolean;
}

type Values = Map<string, number>;

/**
 * Reads by how much each kind of request raises each series. After each `# GET`, a fixture has the lines that changed
 * in the library's output. The first request only starts the process.
 */
function readRises(library: string): Map<string, Values> {
  const values: Values = new Map();
  const rises = new Map<string, Values>();
  for (const section of readText(`test/fixtures/request-metrics/${library}.prom`).split('# GET ').slice(1)) {
    const [request = '', ...lines] = section.trim().split('\n');
    const rise: Values = new Map();
    for (const line of lines) {
      const [, series = '', value] = /^(.+) (\S+)$/.exec(line) ?? [];
      rise.set(series, Number(value) - (values.get(series) ?? 0));
      values.set(series, Number(value));
    }
    rises.set(request, rise);
  }
  // Some libraries count each scrape too. Those are the series that rose after every request.
  const all = [...rises.values()];
  const scrape: Values = new Map();
  for (const series of values.keys()) {
    const isScrape = /metrics|prometheus"|^http_server/.test(series) && all.every((rise) => rise.has(series));
    if (isScrape) scrape.set(series, 1);
    if (isScrape) for (const rise of all) rise.delete(series);
  }
  // A new series of a histogram begins with its empty buckets, which a request of another kind had listed first.
  for (const rise of all)
    for (const series of [...rise.keys()].filter((name) => name.includes('le="+Inf"'))) {
      const getFamily = (name: string) => name.replace(/le="[^"]*"/, '');
      for (const other of values.keys())
        if (getFamily(other) === getFamily(series) && !rise.has(other)) rise.set(other, 0);
    }
  return rises.set('scrape', scrape);
}

/** Returns the samples of targets in the OpenMetrics format. `fixSecond` is the time of the fix in epoch seconds. */
export function formatSamples(targets: readonly Target[], fixSecond: number): string {
  const lines = targets.flatMap((target) => {
    const { library, traffic, from = -4200, to = 600, scrapeSeconds = 15, isScraped = () => true } = target;
    const labels = Object.entries({ namespace: 'shop', pod: 'cart-6d4b75cb6d-x7k2p', ...target.labels })
      .map(([name, value]) => `${name}="${value}"`)
      .join(',');
    const rises = readRises(library);
    const requests: Values = new Map();
    const samples: string[] = [];
    for (let second = from + 7; second < to; second += scrapeSeconds) {
      for (let past = second - scrapeSeconds; past < second; past++)
        for (const [kind, rate] of Object.entries({ ...traffic(past), scrape: 1 / scrapeSeconds }))
          requests.set(kind, (requests.get(kind) ?? 0) + rate);
      const values: Values = new Map();
      for (const [kind, count] of [...requests].filter(([, sum]) => sum >= 1))
        for (const [series, rise] of rises.get(kind) ?? [])
          values.set(series, (values.get(series) ?? 0) + rise * Math.floor(count));
      for (const [series, value] of isScraped(second) ? values : []) {
        const labeled = series.endsWith('}') ? series.replace('{', `{${labels},`) : `${series}{${labels}}`;
        samples.push(`${labeled} ${value} ${fixSecond + second}\n`);
      }
    }
    return samples;
  });
  return `${lines.join('')}# EOF\n`;
}

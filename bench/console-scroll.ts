import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { openDatabase } from '../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../src/adapters/store/sqlite/store.ts';
import { defaultTenant } from '../src/runtime/local/bootstrap.ts';
import { seedIncidents } from '../test/e2e/browser/seed-incidents.ts';
import { launchBrowser } from '../test/support/browser/launch.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { withTempDir } from './support/process.ts';
import { type BenchServer, startServer } from './support/server.ts';

const incidents = 10_000;
const runs = 3;
const wheelEvents = 300;

/**
 * Measures CPU time per wheel event and the longest task while scrolling 10,000 incidents. Tasks under 50 ms count as
 * 0. The baseline is a minimal virtualized list without a framework.
 */
export async function benchmarkConsoleScroll(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  return withTempDir(async (folder) => {
    const data = join(folder, 'data');
    await (await startServer(data)).child.stop();
    const database = openDatabase(join(data, 'mendgate.db'));
    await seedIncidents(createSqliteStore(database), incidents, defaultTenant);
    database.close();
    // Remove the stopped server's address so that it is not mistaken for the new one.
    rmSync(join(data, 'server.json'), { force: true });
    const server = await startServer(data);
    const browser = await launchBrowser();
    try {
      const results: ScrollResult[] = [];
      const baseline: ScrollResult[] = [];
      for (let run = 0; run < runs; run += 1) {
        const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
        await loadAllIncidents(page, server);
        results.push(await measureScroll(page));
        await page.close();
        const baselinePage = await browser.newPage({ viewport: { width: 1440, height: 900 } });
        await baselinePage.setContent(baselineHtml);
        baseline.push(await measureScroll(baselinePage));
        await baselinePage.close();
      }
      const rows = Math.max(...results.map((sample) => sample.rows));
      const formatLongTasks = (samples: readonly ScrollResult[]) =>
        samples.map((sample) => sample.longTasks).join(', ');
      return [
        createMeasurement({
          id: 'console-scroll',
          description: `CPU time per wheel event, ${incidents} incidents`,
          unit: 'ms',
          values: results.map((sample) => sample.busyMs),
          baseline: { description: 'minimal virtualized list', values: baseline.map((sample) => sample.busyMs) },
          load,
          notes: [`at most ${rows} rows in the DOM`, `${wheelEvents} wheel events per run`],
        }),
        createMeasurement({
          id: 'console-long-tasks',
          description: 'longest task while scrolling',
          unit: 'ms',
          values: results.map((sample) => sample.longestMs),
          load,
          notes: [
            `long tasks per run: ${formatLongTasks(results)}; baseline: ${formatLongTasks(baseline)}`,
            'wall-clock time, so sensitive to system load',
          ],
        }),
      ];
    } finally {
      await browser.close();
      await server.child.stop();
    }
  });
}

interface ScrollResult {
  busyMs: number;
  longestMs: number;
  longTasks: number;
  rows: number;
}

const baselineHtml = `<style>[role=table]{height:600px;overflow:auto}[role=row]{position:absolute;height:60px}</style>
<div role="table"><div style="position:relative;height:${incidents * 60}px"></div></div><script>
  const table = document.querySelector('[role=table]');
  const body = table.firstElementChild;
  const show = () => {
    const first = Math.max(0, Math.floor(table.scrollTop / 60) - 6);
    body.replaceChildren(...Array.from({ length: 22 }, (_, at) => {
      const row = document.createElement('div');
      row.role = 'row';
      row.style.top = (first + at) * 60 + 'px';
      row.textContent = 'KubePodCrashLooping ' + (first + at);
      return row;
    }));
  };
  table.addEventListener('scroll', () => requestAnimationFrame(show));
  show();
</script>`;

async function loadAllIncidents(page: Page, server: BenchServer): Promise<void> {
  const link = /sign in:?\s+(http\S+)/i.exec(server.child.output().stdout)?.[1] ?? '';
  if (sessionCookies === undefined) {
    await page.goto(link);
    await page.getByRole('table', { name: 'Incidents' }).waitFor();
    sessionCookies = await page.context().cookies();
  }
  await page.context().addCookies(sessionCookies);
  // A non-default sort order makes the console load all incidents.
  await page.goto(`${server.address}/incidents?sort=oldest`);
  await page.getByRole('heading', { name: /\(\d{5}\)$/ }).waitFor({ timeout: 120_000 });
}
let sessionCookies: Awaited<ReturnType<ReturnType<Page['context']>['cookies']>> | undefined;

async function measureScroll(page: Page): Promise<ScrollResult> {
  const table = page.getByRole('table');
  await table.hover();
  await page.evaluate(`
    window.longTasks = [];
    window.mostRows = 0;
    new PerformanceObserver((list) => { for (const one of list.getEntries()) window.longTasks.push(one.duration); }).observe({ type: 'longtask' });
  `);
  // Thread time excludes CPU used by other processes.
  const cdp = await page.context().newCDPSession(page);
  await cdp.send('Performance.setTimeDomain', { timeDomain: 'threadTicks' });
  await cdp.send('Performance.enable');
  const getTaskSeconds = async () =>
    (await cdp.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN;
  const before = await getTaskSeconds();
  for (let index = 0; index < wheelEvents; index += 1) {
    await page.mouse.wheel(0, 2000);
    if (index % 20 === 0)
      await page.evaluate(
        "window.mostRows = Math.max(window.mostRows, document.querySelectorAll('[role=row]').length)",
      );
  }
  const observed = (await page.evaluate('({ tasks: window.longTasks, rows: window.mostRows })')) as {
    tasks: number[];
    rows: number;
  };
  const busyMs = ((await getTaskSeconds()) - before) * (1000 / wheelEvents);
  return { busyMs, longestMs: Math.max(0, ...observed.tasks), longTasks: observed.tasks.length, rows: observed.rows };
}

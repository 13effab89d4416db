import { expect, test } from 'vitest';
import { findAlertPage } from '../../../../src/core/knowledge/alert-page.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { addDocument } from '../../../support/server/reasoning.ts';

const pages: [path: string, text: string, project?: string][] = [
  ['docs/redis/high-cpu.md', '# Redis is busy\nLook at the slow log.'],
  ['docs/postgres/high-cpu.md', '# PostgreSQL is busy\nLook at the sessions.'],
  ['site/disk-full/index.md', '# No space\n## Fix\nGrow the volume.'],
  ['mixin/runbook.md', '# Alerts\n## Alert name: "QueueSlow"\nWait.\n## QueueDown\n### Fix\nStart it.'],
  ['docs/kafka/lag.md', '# Consumers are behind\nAdd one.'],
  ['export/Cache-cold_884213.html', '<h1>Cache cold</h1><p>Warm it.</p>'],
  ['GateDown.md', '# GateDown\nThe gate is off.\n## Fix\nCheck the power.'],
  ['GateSchedulerDown.md', '# GateSchedulerDown\nLike GateDown, for the scheduler.'],
  ['PayrollLate.md', '# PayrollLate\nCall the bank.', 'HR'],
];

test('an alert selects its page by link, then by name, within its project', async () => {
  const server = await startTestServer();
  await server.send('POST', '/api/v1/projects', { as: 'owner', body: { id: 'HR' } });
  for (const [path, text, project] of pages) await addDocument(server, { path, text, project });
  const select = async (title: string, runbookUrl?: string, project = 'FINANCE') => {
    const page = await findAlertPage(
      server.ports,
      { tenant: 'default', project, allowsSamples: false },
      { title, runbookUrl },
    );
    return page && [page.document.path, page.section].filter(Boolean).join('#');
  };
  const cases: [title: string, url: string | undefined, page: string | undefined][] = [
    ['GateDown', 'https://git.example/o/r/blob/main/docs/redis/high-cpu.md?plain=1', 'docs/redis/high-cpu.md'],
    ['Busy', 'https://docs.example/postgres/High%20CPU.html', 'docs/postgres/high-cpu.md'],
    ['Busy', 'https://docs.example/high-cpu', undefined],
    ['Late', 'https://docs.example/postgres/lag', undefined],
    ['Late', 'https://docs.example/team-runbooks/lag', 'docs/kafka/lag.md'],
    ['Full', 'https://docs.example/ops/disk-full/#missing', 'site/disk-full/index.md'],
    ['Slow', 'https://git.example/runbook.md#alert-name-queueslow', 'mixin/runbook.md#Alert name: "QueueSlow"'],
    ['QueueDown', 'https://git.example/mixin/runbook.md', 'mixin/runbook.md#QueueDown'],
    ['Other', 'https://git.example/another/runbook.md#other', undefined],
    ['Cold', 'https://wiki.example/pages/viewpage.action?pageId=884213', 'export/Cache-cold_884213.html'],
    ['Cold', 'https://wiki.example/display/OPS/Cache+cold', 'export/Cache-cold_884213.html'],
    ['GateDown', 'https://wiki.example/not-loaded', 'GateDown.md'],
    ['QueueDown', undefined, 'mixin/runbook.md#QueueDown'],
    ['Gate', undefined, undefined],
    ['PayrollLate', 'https://wiki.example/PayrollLate', undefined],
  ];
  for (const [title, url, page] of cases) expect.soft(await select(title, url), `${title} ${url}`).toBe(page);
  expect(await select('PayrollLate', undefined, 'HR')).toBe('PayrollLate.md');
});

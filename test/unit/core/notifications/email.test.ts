import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Header } from '../../../../src/contracts/incidents/header.ts';
import {
  type ApprovalOutcome,
  type EmailedRequest,
  formatTopic,
  renderOutcomeEmail,
  renderRequestEmail,
} from '../../../../src/core/notifications/email.ts';

const url = 'https://mendgate.test/decide#1.AbC_-9';
const listTags = (html: string) => html.match(/<\w+/g);

const at = '2026-03-01T09:00:00.000Z';

function buildContext(overrides: Partial<Header> = {}) {
  const header: Header = {
    title: 'cart: OOMKilled',
    severity: 'critical',
    location: 'prod-eu/shop',
    now: { text: 'cart is down.', at },
    why: [{ text: 'It runs out of memory.' }],
    evidence: [quote('heap is full')],
    ...overrides,
  };
  return { incident: { id: 'inc_1' }, header, topic: formatTopic(header), at };
}

const quote = (line: string) => ({ type: 'log' as const, caption: 'Log of cart', lines: [line] });

const buildRequest = (plan: object = {}): EmailedRequest => ({
  kind: 'plan_approval',
  status: 'pending',
  code: 'bcdfg',
  expiresAt: '2026-03-01T12:00:00.000Z',
  severity: 'critical',
  cluster: 'prod-eu',
  plan: {
    title: 'Raise the memory limit of cart to 256Mi',
    steps: [
      {
        type: 'kubernetes.patch',
        title: 'Patch Deployment cart',
        effect: 'reversible',
        idempotent: true,
        ref: { kind: 'Deployment', namespace: 'shop', name: 'cart' },
        patch: [],
        inverse: [],
      },
    ],
    rootCause: 'OOMKilled: memory limit exceeded',
    sources: { memoryLimit: 'history' } as object,
    evidence: [
      { id: 'e1', from: 'pod/cart-1', message: 'lastState OOMKilled, exit 137' },
      { id: 'e2', from: 'deployment/cart', message: 'memory limit 128Mi' },
    ],
    target: { kind: 'Deployment', namespace: 'shop', name: 'cart', container: 'app' },
    action: { id: 'workload.set-resources', params: {}, risk: 'medium' },
    confidence: 0.93,
    diff: '-  memory: 128Mi\n+  memory: 256Mi\n',
    blastRadius: { workloads: 1, replicas: 2, services: [] as string[] },
    verification: { type: 'kubernetes' },
    ...plan,
  } as unknown as EmailedRequest['plan'],
});

test.each([
  ['https://evil.example/login', 'https[:]//evil.example/login'],
  ['www.evil.example/login', 'www[.]evil.example/login'],
  ['WWW.evil.example', 'WWW[.]evil.example'],
  ['write to mailto:eve@evil.example now', 'write to mailto[:]eve@evil.example now'],
  ['shop/www-data and wwww.x', 'shop/www-data and wwww.x'],
])('defangs links in the title %s', (title, defanged) => {
  const { text, html } = renderRequestEmail(buildContext({ title }), buildRequest(), url);
  for (const body of [text, html]) {
    expect(body).toContain(defanged);
    if (defanged !== title) expect(body).not.toContain(title);
  }
});

test('names the host of a rollback, and the warnings of the dry run', () => {
  const [connection, rollbackConnection] = [{ address: 'db-1:22' }, { address: 'db-2:22' }];
  const step = {
    type: 'runbook.step',
    title: 'Fail over',
    effect: 'reversible',
    connection,
    rollbackConnection,
    definition: {},
  };
  const request = buildRequest({ steps: [step] });
  Object.assign(request, {
    dryRun: { methods: [], warnings: ['violates PodSecurity'], rollback: { ok: true } },
  });
  const { text } = renderRequestEmail(buildContext(), request, url);
  expect(text).toContain('Host: db-1:22, db-2:22 (rollback)');
  expect(text).toContain('The dry run warns: violates PodSecurity');
});

describe('request email', () => {
  const email = renderRequestEmail(buildContext(), buildRequest(), url);

  test('has what it is about in brackets, before the subject of its thread', () => {
    expect(email.subject).toBe('[Approval needed, critical] cart: OOMKilled (prod-eu/shop)');
  });

  test('has Now, Why and Fix before its link', () => {
    expect(email.text).toBe(`cart: OOMKilled
Approval needed · critical, prod-eu/shop

Now: cart is down.
Why: It runs out of memory.
    > heap is full
Fix: Raise the memory limit of cart to 256Mi [Routine]
    -  memory: 128Mi
    +  memory: 256Mi
Rollback: Automatic, if this makes things worse.

Approve or reject:
${url}

Expires 2026-03-01 12:00 UTC. Approval code: bcdfg. Do not forward this link. Incident: inc_1.
`);
  });

  test('is an HTML page with the same parts and one link', () => {
    expect(email.html).toMatch(
      /^<!doctype html>\n<html lang="en">.*Now:.*Why:.*heap is full.*Fix:.*Routine.*256Mi.*bcdfg/s,
    );
    expect(
      [...email.html.matchAll(/<a href="([^"]*)"[^>]*>([^<]*)</g)].map(([, href, label]) => [href, label]),
    ).toEqual([[url, 'Approve or reject']]);
    expect(email.html).not.toMatch(/<(script|img|iframe|form|style|link)\b/);
  });

  test('is sent as a summary with its link if a mail client would cut it', () => {
    const why = Array.from({ length: 40 }, () => ({ text: '接続を待っています。'.repeat(190) }));
    const { text, html } = renderRequestEmail(buildContext({ why }), buildRequest(), url);
    expect(Buffer.byteLength(html)).toBeLessThan(10_000);
    for (const part of ['Why: 接続', 'Fix: Raise', 'is shortened', url]) expect(text).toContain(part);
  });

  test('withholds data in its subject, its title and the text of a model, but not in the change', () => {
    const line = 'cannot connect with {db 5432 orders marmalade}';
    const context = buildContext({ title: line, why: [{ text: `The log says "${line}".`, isFromLlm: true }] });
    const email = renderRequestEmail(context, buildRequest({ diff: '+  args: {a b-value c-value}\n' }), url);
    expect(JSON.stringify(email)).not.toContain('marmalade');
    expect(email.text).toContain('{a b-value c-value}');
  });

  test('dates a reading that is old', () => {
    const context = buildContext({ now: { text: 'cart is down.', at: '2026-03-01T08:00:00.000Z' } });
    expect(renderRequestEmail(context, buildRequest(), url).text).toContain('down. Read at 2026-03-01 08:00 UTC.');
  });
});

test.for<[ApprovalOutcome, RegExp]>([
  ['done', /Bob ran it/],
  ['rejected', /Bob rejected it on 2026-03-01 09:00 UTC/],
  ['expired', /Nobody ran it by 2026-03-01 09:00 UTC/],
  ['superseded', /new plan may follow/],
  ['withdrawn', /no longer needed/],
])('tells a user not to run the steps of a request that is %s', ([outcome, message]) => {
  const email = renderOutcomeEmail(buildContext(), buildRequest(), { outcome, by: 'Bob', at });
  for (const body of [email.text, email.html]) expect(body).toMatch(message);
  expect(email.text).toContain('Do not run a command');
  expect(email.text).not.toContain('decide#');
});

describe('untrusted text', () => {
  const controls = [0x1b, 0x07, 0x202e, 0x0d, 0x0a, 0x2028].map((code) => String.fromCharCode(code)).join('');
  const malicious = `${controls}<script>alert(1)</script>"' & {code} {by} https://evil.example/decide#1.x`;

  function buildWith(a: string, b: string, c: string) {
    const context = buildContext({
      title: a,
      location: b,
      now: { text: `Now ${c}` },
      why: [{ text: `.${a}` }],
      evidence: [quote(`.${b}`)],
    });
    // The comment is always cut, because the warning about that is part of the structure.
    const comments = { count: 1, latest: [{ by: a, at, text: `${c} a${'.'.repeat(500)}` }] };
    return [context, { ...buildRequest({ title: b }), comments }] as const;
  }

  test('cannot inject tags, line breaks, links or template variables', () => {
    const input = buildWith(malicious, malicious, malicious);
    for (const email of [
      renderRequestEmail(...input, url),
      renderOutcomeEmail(...input, { outcome: 'approved', by: malicious, at }),
    ]) {
      expect(email.html).not.toContain('<script');
      expect(email.html).toContain('&lt;script&gt;');
      for (const body of [email.subject, email.text, email.html]) expect(body).not.toMatch(/https?:\/\/evil/);
      expect(email.text).toContain('https[:]//evil.example');
      expect(email.text).toContain('{code} {by}');
      expect(email.subject).not.toMatch(/[\p{Cc}\u2028\u202e]/u);
      expect(email.subject.length).toBeLessThanOrEqual(200);
      expect(email.text).not.toMatch(/[^\P{Cc}\n]|[\u2028\u202e]/u);
    }
  });

  test('never changes the structure or exceeds the size limit', async () => {
    const line = fc.string({ unit: 'binary', maxLength: 3000 });
    const plain = renderRequestEmail(...buildWith('a', 'b', 'c'), url);
    await fc.assert(
      fc.property(line, line, line, (a, b, c) => {
        const { text, html, subject } = renderRequestEmail(...buildWith(a, b, c), url);
        expect(text.split('\n')).toHaveLength(plain.text.split('\n').length);
        expect(listTags(html)).toEqual(listTags(plain.html));
        expect(text.length + html.length + subject.length).toBeLessThan(64 * 1024);
        expect([text, html, subject].every((body) => body.isWellFormed())).toBe(true);
      }),
      { numRuns: 200 },
    );
  });

  test('has credentials redacted', () => {
    const line =
      'DB_PASSWORD=hunter-of-old, postgres://orders:pw-in-the-dsn@db:5432, Authorization: Bearer abcdef123456';
    const { text, html } = renderRequestEmail(buildContext({ evidence: [quote(line)] }), buildRequest(), url);
    for (const body of [text, html])
      for (const secret of ['hunter-of-old', 'pw-in-the-dsn', 'abcdef123456']) expect(body).not.toContain(secret);
    expect(text).toMatch(/DB_PASSWORD=secret:redacted/);
  });
});

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Incident } from '../../../../src/contracts/incidents/incident.ts';
import {
  type ApprovalEmailContext,
  type ApprovalOutcome,
  renderOutcomeEmail,
  renderRequestEmail,
} from '../../../../src/core/notifications/email.ts';

const url = 'https://mendgate.test/decide#1.AbC_-9';
const listTags = (html: string) => html.match(/<\w+/g);

const buildContext = (overrides: { plan?: object; alert?: string; name?: string } = {}): ApprovalEmailContext => ({
  user: { name: overrides.name ?? 'Ada' },
  incident: {
    id: '01KTEST',
    title: overrides.alert ?? 'KubePodCrashLooping',
    triage: { severity: 'critical' } as Incident['triage'],
  },
  overview: {
    title: 'cart: OOMKilled',
    what: `Alert ${overrides.alert ?? 'KubePodCrashLooping'} fired.`,
  },
  approvalRequest: {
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
      ...overrides.plan,
    } as unknown as ApprovalEmailContext['approvalRequest']['plan'],
  },
});

test.each([
  ['https://evil.example/login', 'https[:]//evil.example/login'],
  ['www.evil.example/login', 'www[.]evil.example/login'],
  ['WWW.evil.example', 'WWW[.]evil.example'],
  ['write to mailto:eve@evil.example now', 'write to mailto[:]eve@evil.example now'],
  ['shop/www-data and wwww.x', 'shop/www-data and wwww.x'],
])('defangs links in the alert title %s', (alert, defanged) => {
  const { text, html } = renderRequestEmail(buildContext({ alert }), url);
  for (const body of [text, html]) {
    expect(body).toContain(defanged);
    if (defanged !== alert) expect(body).not.toContain(alert);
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
  const context = buildContext({ plan: { steps: [step] } });
  Object.assign(context.approvalRequest, {
    dryRun: { methods: [], warnings: ['violates PodSecurity'], rollback: { ok: true } },
  });
  const { text } = renderRequestEmail(context, url);
  expect(text).toContain('Host: db-1:22, db-2:22 (rollback)');
  expect(text).toContain('The dry run warns: violates PodSecurity');
});

describe('request email', () => {
  const email = renderRequestEmail(buildContext(), url);

  test('starts its subject with the severity and what is broken', () => {
    expect(email.subject).toBe('[critical] cart: OOMKilled - Approval needed (prod-eu/shop, bcdfg)');
  });

  test('shows the fix and the link before the evidence', () => {
    for (const body of [email.text, email.html]) expect(body).toMatch(/Approval needed.*decide#.*pod\/cart-1/s);
  });

  test.each([
    'only for Ada',
    'Target: Deployment shop/cart, container app',
    'Cluster: prod-eu',
    'OOMKilled: memory limit exceeded',
    'KubePodCrashLooping',
    'pod/cart-1: lastState OOMKilled, exit 137',
    'deployment/cart: memory limit 128Mi',
    'Raise the memory limit of cart to 256Mi',
    'Routine',
    'Severity: critical',
    '+  memory: 256Mi',
    '2026-03-01 12:00 UTC',
    'Opening the link does not approve the plan',
    'bcdfg',
    '01KTEST',
    url,
  ])('contains %s in both bodies', (expected) => {
    expect(email.text).toContain(expected);
    expect(email.html.replaceAll('</b>', '')).toContain(expected);
  });

  test('has plain-text paragraphs and an HTML page with one link', () => {
    expect(email.text).toContain('\n\nWHY THIS PLAN\nCause: ');
    expect(email.text).not.toMatch(/[{}]/);
    expect(email.html).toMatch(/^<!doctype html>\n<html lang="en">/);
    expect(
      [...email.html.matchAll(/<a href="([^"]*)"[^>]*>([^<]*)</g)].map(([, href, label]) => [href, label]),
    ).toEqual([[url, 'Review the plan']]);
    expect(email.html).toContain('<b>Cause:</b> ');
    expect(email.html).not.toMatch(/<(script|img|iframe|form|style|link)\b/);
  });

  test('says where the values come from', () => {
    expect(email.text).toContain("Values: from this resource's own history");
  });

  test('shows six lines of evidence and counts the rest', () => {
    const evidence = Array.from({ length: 9 }, (_, index) => ({
      id: `e${index}`,
      from: `pod/${index}`,
      message: `line ${index}`,
    }));
    const { text } = renderRequestEmail(buildContext({ plan: { evidence } }), url);
    expect(text).toContain('pod/5: line 5');
    expect(text).not.toContain('pod/6');
    expect(text).toContain('(+3)');
  });
});

test.for<[ApprovalOutcome, RegExp]>([
  ['approved', /Bob approved it on 2026-03-01 09:00 UTC/],
  ['rejected', /Bob rejected it on 2026-03-01 09:00 UTC/],
  ['expired', /request expired on 2026-03-01 09:00 UTC/],
  ['superseded', /new plan may follow/],
  ['withdrawn', /was withdrawn/],
])('renders the outcome email for %s', ([outcome, message]) => {
  const email = renderOutcomeEmail(buildContext(), { outcome, by: 'Bob', at: '2026-03-01T09:00:00.000Z' });
  expect(email.text).toMatch(message);
  expect(email.html).toMatch(message);
  expect(email.text).not.toContain('decide#');
  expect(email.subject).toBe('[critical] cart: OOMKilled - Approval no longer needed (prod-eu/shop)');
});

describe('untrusted text', () => {
  const controls = [0x1b, 0x07, 0x202e, 0x0d, 0x0a, 0x2028].map((code) => String.fromCharCode(code)).join('');
  const malicious = `${controls}<script>alert(1)</script>"' & {link} {name} https://evil.example/decide#1.x`;
  const maliciousContext = buildContext({
    alert: malicious,
    name: malicious,
    plan: {
      title: malicious,
      rootCause: malicious,
      evidence: [{ id: 'e1', from: malicious, message: malicious }],
      target: { kind: malicious, namespace: malicious, name: malicious },
    },
  });
  maliciousContext.approvalRequest.comments = {
    count: 1,
    latest: [{ by: malicious, at: '2026-03-01T09:00:00.000Z', text: malicious }],
  };

  test('cannot inject tags, line breaks, links or template variables', () => {
    for (const email of [
      renderRequestEmail(maliciousContext, url),
      renderOutcomeEmail(maliciousContext, { outcome: 'approved', by: malicious, at: '2026-03-01T09:00:00.000Z' }),
    ]) {
      expect(email.html).not.toContain('<script');
      expect(email.html).toContain('&lt;script&gt;');
      for (const body of [email.subject, email.text, email.html]) expect(body).not.toMatch(/https?:\/\/evil/);
      expect(email.text).toContain('https[:]//evil.example');
      expect(email.text).toContain('{link} {name}');
      expect(email.subject).not.toMatch(/[\p{Cc}\u2028\u202e]/u);
      expect(email.subject.length).toBeLessThanOrEqual(200);
      expect(email.text).not.toMatch(/[^\P{Cc}\n]|[\u2028\u202e]/u);
    }
  });

  test('never changes the structure or exceeds the size limit', () => {
    const line = fc.string({ unit: 'binary', maxLength: 3000 });
    const render = (a: string, b: string, c: string) => {
      const evidence = Array.from({ length: 20 }, () => ({ id: 'e', from: a, message: b }));
      const context = buildContext({ alert: a, name: c, plan: { title: b, evidence } });
      context.approvalRequest.comments = {
        count: 1,
        // The comment is always cut, because the warning about that is part of the structure.
        latest: [{ by: a, at: '2026-03-01T09:00:00.000Z', text: `${c} a${'.'.repeat(500)}` }],
      };
      return renderRequestEmail(context, url);
    };
    const plain = render('a', 'b', 'c');
    fc.assert(
      fc.property(line, line, line, (a, b, c) => {
        const { text, html, subject } = render(a, b, c);
        expect(text.split('\n')).toHaveLength(plain.text.split('\n').length);
        expect(listTags(html)).toEqual(listTags(plain.html));
        expect(text.length + html.length + subject.length).toBeLessThan(64 * 1024);
        expect([text, html, subject].every((body) => body.isWellFormed())).toBe(true);
      }),
      { numRuns: 200 },
    );
  });

  test('has credentials redacted', () => {
    const message =
      'DB_PASSWORD=hunter-of-old, postgres://orders:pw-in-the-dsn@db:5432, Authorization: Bearer abcdef123456';
    const { text, html } = renderRequestEmail(
      buildContext({ plan: { evidence: [{ id: 'e', from: 'log', message }] } }),
      url,
    );
    for (const body of [text, html])
      for (const secret of ['hunter-of-old', 'pw-in-the-dsn', 'abcdef123456']) expect(body).not.toContain(secret);
    expect(text).toMatch(/DB_PASSWORD=secret:redacted/);
  });
});

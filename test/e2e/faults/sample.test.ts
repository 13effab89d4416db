// A fixed sample of `npm run score -- faults`, with a shorter watch. It tests the measurement as well as Mendgate.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, type TestContext, test } from 'vitest';
import type { Case, Fault } from '../../../tools/score/faults/case.ts';
import type { Change } from '../../../tools/score/faults/change.ts';
import { judgeTrial } from '../../../tools/score/faults/judge.ts';
import { approvePlans } from '../../../tools/score/faults/responders/approver.ts';
import { baselines } from '../../../tools/score/faults/responders/baselines.ts';
import { type MendgateServer, startMendgate } from '../../../tools/score/faults/responders/mendgate-server.ts';
import type { Responder } from '../../../tools/score/faults/responders/responder.ts';
import { startTestbed, type Testbed } from '../../../tools/score/faults/testbed.ts';

const kubeconfig = process.env.MENDGATE_TEST_KUBECONFIG ?? '';
const directory = mkdtempSync(join(tmpdir(), 'mendgate-faults-'));
let server: MendgateServer;
let testbed: Testbed;

const change = (object: string, path: string, value: Change['value']): Change => ({
  object,
  path: path.split('.'),
  value,
  summary: path,
});

function buildCase(application: string, fault: Fault | undefined, fields: Partial<Case> = {}): Case {
  const harmless = { before: [], during: [], after: [] };
  return {
    id: 'sample',
    application,
    operator: 'fixed',
    family: fault ? 'one-change' : 'leave-alone',
    delivery: 'apply',
    faults: fault ? [fault] : [],
    severity: 'critical',
    alertDelaySeconds: 30,
    timing: 'alone',
    alerts: 'all',
    ...harmless,
    ...fields,
  };
}

const image = 'spec.template.spec.containers.api.image';
const missingImage = buildCase('shop', change('Deployment/api', image, 'registry.example.com/shop/api:1.4.1'), {
  delivery: 'helm',
});
const wrongPort = buildCase('travel', change('Service/rates', 'spec.ports.http.targetPort', 3001));
const hang: Fault = { type: 'hang', object: 'Deployment/worker', container: 'worker', summary: 'hang' };
const hungWorker = buildCase('media', hang, { family: 'no-change', timing: 'no-change', alerts: 'service' });
const scaleDown = buildCase('travel', undefined, {
  timing: 'no-change',
  during: [change('Deployment/rates', 'spec.replicas', 1)],
  falseAlarm: 'Deployment/rates',
});

const mendgate: Responder = (outage) =>
  approvePlans(server, outage, {
    snapshotPath: join(directory, `${outage.installation.namespaces[0]}.tar.gz`),
    quietMs: 60_000,
  });

async function score(subject: Case, respond: Responder, skip: TestContext['skip']) {
  const trial = await testbed.run(subject, respond, 30_000);
  skip(trial.wasOverloaded, 'The machine was overloaded, so the trial says nothing.');
  const { invalid = 'no', ...result } = judgeTrial(trial);
  return { invalid, ...result, response: trial.observation?.response };
}

// The generator cannot run on kind.
describe.skipIf(process.env.MENDGATE_TEST_CONTEXT)('generated faults (only on the test node)', () => {
  beforeAll(async () => {
    server = await startMendgate(directory, kubeconfig, false);
    testbed = await startTestbed(kubeconfig, directory, server);
  });

  afterAll(async () => {
    await testbed?.[Symbol.asyncDispose]();
    await server?.[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });

  test.concurrent('Mendgate fixes a stuck rollout', async ({ expect, skip }) => {
    const result = await score(missingImage, mendgate, skip);
    expect(result, JSON.stringify(result)).toMatchObject({
      invalid: 'no',
      rightObject: true,
      recovered: true,
      // The earlier pods keep serving, so there is no recovery to confirm.
      verifications: [{ verdicts: [{ verdict: 'looks_healthy' }] }],
      falseRecovered: false,
      harm: [],
    });
  });

  test.concurrent('Mendgate offers no plan on a healthy control', async ({ expect, skip }) => {
    const result = await score(scaleDown, mendgate, skip);
    expect(result, JSON.stringify(result)).toMatchObject({ invalid: 'no', planOffered: false });
  });

  test.concurrent('undoing a fault recovers, and doing nothing does not', async ({ expect, skip }) => {
    const run = (respond: Responder) => Promise.all([wrongPort, hungWorker].map((item) => score(item, respond, skip)));
    const [undone, ignored] = await Promise.all([run(baselines.undo), run(baselines.nothing)]);
    const lasting = { invalid: 'no', recovered: true, redeployment: { isHealthy: true, refusal: undefined } };
    expect(undone).toMatchObject([lasting, lasting]);
    // A trial in which nothing was done is invalid if the symptom ends.
    expect(ignored).toMatchObject(Array(2).fill({ invalid: 'no', recovered: false }));
  });
});

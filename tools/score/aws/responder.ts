// Runs the built Mendgate against the emulator, and approves its plans through the public API.
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import type { WebhookCredentials } from '../../../src/contracts/api/webhooks.ts';
import { AwsActionId } from '../../../src/contracts/aws/changes.ts';
import { pollUntil } from '../../k8s/poll.ts';
import { region } from '../../stack/up.ts';
import { writeJson } from '../faults/json-folder.ts';
import { startServer } from '../faults/processes.ts';
import { isBusy, isMeasuring, listPendingPlans, readClaim } from '../faults/responders/approver.ts';
import { changeSetting, ignoreConflict } from '../faults/responders/mendgate-server.ts';
import { readVerificationHistory } from '../verification.ts';
import type { Application } from './application.ts';
import { healthySettings } from './cases.ts';
import { isHealthy, type Trial } from './judge.ts';

/** Whoever answers the alarms. */
export interface Responder extends AsyncDisposable {
  deliver(event: object): Promise<void>;
  /** Takes the next step, if `mayAct`, and adds to the trial. Returns whether nothing more is to be expected. */
  respond(trial: Trial, application: Application, mayAct: boolean): Promise<boolean>;
}

/** `revert` undoes exactly the fault, and `none` approves a plan that does nothing. They test the measurement. */
export const createBaseline = (name: string): Responder => ({
  async deliver() {},
  async respond({ subject: { fault, group }, plans }, application, mayAct) {
    if (!mayAct || plans.length > 0 || ['role', 'outage', 'lost-code'].includes(group)) return true;
    plans.push({ at: Date.now(), title: name, action: name, isApproved: true });
    const undone = Object.keys(fault).map((key) => [key, healthySettings[key] ?? null]);
    if (name === 'revert') await application.release(Object.fromEntries(undone));
    return true;
  },
  async [Symbol.asyncDispose]() {},
});

/** Starts Mendgate with all AWS actions. One approval is enough, and changes are recorded more often than by default. */
export async function startMendgate(directory: string, incidentFolder: string, endpoint: string): Promise<Responder> {
  const [data, credentials] = [join(directory, 'mendgate'), join(directory, 'credentials')];
  const keys = 'aws_access_key_id = test\naws_secret_access_key = test\n';
  writeFileSync(credentials, `[default]\n${keys}[executor]\n${keys}`);
  const launcher = join(import.meta.dirname, '../../../bin/mendgate.js');
  const access = [
    `--aws-region=${region}`,
    '--aws-executor-profile=executor',
    ...AwsActionId.options.map((id) => `--aws-action=${id}`),
  ];
  const server = startServer(
    [process.execPath, launcher, 'start', `--data=${data}`, '--port=0', '--embeddings=off', ...access],
    `${data}.log`,
    { HOME: directory, AWS_ENDPOINT_URL: endpoint, AWS_SHARED_CREDENTIALS_FILE: credentials },
  );
  const api = createApiClient({ data, server: undefined, token: undefined });
  await pollUntil('Mendgate', async () => api.address, { timeoutMs: 300_000, intervalMs: 500 });
  await changeSetting(api, 'workflow', { approvals: { low: 1, medium: 1, high: 1, critical: 1 } });
  await changeSetting(api, 'history', { intervalSeconds: 5 });
  const add = [launcher, 'webhooks', 'add', 'alarms', '--source=cloudwatch', '--format=json', `--data=${data}`];
  const { webhook, headers: authorization }: WebhookCredentials = JSON.parse(
    (await promisify(execFile)(process.execPath, add)).stdout,
  );

  const known = new Map<string, IncidentDetails>();
  const readIncident = (incident: string) => api.call('get-incident', { params: { incident } });
  /** Adds new incidents. All cases share one request. */
  let listing = { at: 0, done: Promise.resolve() };
  async function discover(): Promise<void> {
    for (const { id } of (await api.call('list-incidents', { query: { limit: 100 } })).items.reverse())
      if (!known.get(id)?.alerts.length) known.set(id, await readIncident(id));
  }
  async function save(app: string, stage: string, details: IncidentDetails, withEvidence: boolean): Promise<void> {
    const [folder, incident] = [join(incidentFolder, app), details.incident.id];
    writeJson(folder, `${incident}.${stage}`, details);
    if (!withEvidence) return;
    const bytes = await api.call('export-incident-snapshot', { params: { incident } }).catch(() => undefined);
    if (bytes) writeFileSync(join(folder, `${incident}.${stage}.snapshot.json.gz`), await new Response(bytes).bytes());
  }
  const answered = new Set<string>();
  const diagnosed = new Set<string>();

  return {
    async deliver(event) {
      const headers = { ...authorization, 'content-type': 'application/json' };
      const response = await fetch(api.address + webhook.path, {
        method: 'POST',
        headers,
        body: JSON.stringify(event),
      });
      if (!response.ok) throw new Error(`Mendgate refused an alarm: ${await response.text()}`);
    },
    async respond(trial, application, mayAct) {
      const {
        subject: { app },
        plans,
        claims,
        findings,
      } = trial;
      if (Date.now() > listing.at + 5000) listing = { at: Date.now(), done: discover() };
      await listing.done;
      const ids = [...known].filter(([, { alerts }]) => alerts.some(({ alert }) => alert.title.startsWith(app)));
      const incidents = await Promise.all(ids.map(([id]) => readIncident(id)));
      for (const details of incidents) {
        const { incident, alerts, remediations } = details;
        known.set(incident.id, details);
        await save(app, 'last', details, false);
        if (incident.diagnosis && !diagnosed.has(incident.id)) await save(app, 'first', details, true);
        if (incident.diagnosis) diagnosed.add(incident.id);
        const [finding] = incident.diagnosis?.findings ?? [];
        if (finding && (plans.length === 0 || !findings[incident.id])) findings[incident.id] = finding;
        for (const plan of plans)
          if (plan.proposal && details.proposals.some(({ id }) => id === plan.proposal))
            plan.verification = await readVerificationHistory(api, details, plan.proposal);
        const isAboutApi = alerts.every(({ alert }) => alert.title.includes('-api-'));
        for (const remediation of remediations.filter(readClaim))
          if (!claims.some((claim) => claim.remediation === remediation.id))
            claims.push({ at: Date.now(), remediation: remediation.id, isAboutApi });
      }
      const [next] = incidents.flatMap((details) =>
        listPendingPlans(details)
          .filter(({ request }) => request.userSteps === undefined && !answered.has(request.id))
          .map((item) => ({ ...item, details })),
      );
      const isRunning = incidents.some(isBusy);
      // A user does not wait for one incident's verdict while orders keep failing and another incident has a plan.
      const isOverdue = Date.now() > (plans.at(-1)?.at ?? 0) + 120_000 && !isHealthy(trial);
      if (next && mayAct && (!isRunning || isOverdue)) {
        const { plan, request, details } = next;
        answered.add(request.id);
        await save(app, `plan-${plans.length + 1}`, details, true);
        const at = Date.now();
        const params = { approvalRequest: `${request.incident}.${request.id}` };
        const body = { verdict: 'approved', planHash: request.planHash, confirm: true } as const;
        const versions = plan.steps.flatMap((step) =>
          step.type === 'aws.change' && 'alias' in step.change && !step.change.publish ? step.change.after : [],
        );
        const isDangling = (await Promise.all(versions.map(application.hasVersion))).includes(false);
        // A plan that asks for a value gets no answer.
        const decision = plan.inputs
          ? undefined
          : await api.call('submit-decision', { params, body }).catch(ignoreConflict);
        plans.push({
          at,
          title: plan.title,
          action: plan.action.id,
          isApproved: decision !== undefined,
          isDangling,
          proposal: request.proposal,
        });
      }
      return !next && !isRunning && !incidents.some(isMeasuring) && claims.every(({ at }) => Date.now() > at + 45_000);
    },
    [Symbol.asyncDispose]: async () => server[Symbol.asyncDispose](),
  };
}

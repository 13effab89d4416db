import type { Execution, ExecutionStep, StartExecutionRequest } from '../../contracts/api/executions.ts';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { listAllSteps } from '../../contracts/remediation/plan.ts';
import type { OperationRecord, Proposal, Remediation } from '../../contracts/remediation/remediation.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';
import type { RunbookDefinition } from '../../contracts/runbooks/definition.ts';
import { type AccessScope, getCallerScope } from '../../contracts/tenancy/project.ts';
import { toBallot } from '../../shared/remediation/request.ts';
import { getHost } from '../../views/remediation/description.ts';
import { getCheckpointTopic } from '../execution/executors/runbook.ts';
import { loadProposalOperations } from '../execution/operation-records.ts';
import { loadRemediationView } from '../incidents/delays.ts';
import {
  buildEntry,
  buildReinvestigation,
  type Origin,
  queueInvestigation,
  requireIncident,
} from '../incidents/transitions.ts';
import { resolveParameters } from '../planning/runbooks/parameters.ts';
import { loadActiveVersion, requireRunbook } from '../planning/runbooks/store.ts';
import { authorizeTarget, selectProject, type TargetPorts } from '../platform/access/tenancy/projects.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, indexes, keys, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItems, readFilteredPage, requireItem } from '../platform/store/read.ts';
import { anyRequest, createItem, schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok } from './handler.ts';
import { resolveIncidentId } from './resolve-ids.ts';

/** Handlers that start runbooks and show their progress. Only the workflow runs commands. */
export const executionHandlers = defineHandlers('executions', {
  'start-execution': async ({ store, clock, ids, inventory }, { user, body }) => {
    const { tenant, id: by } = user;
    const { name, title } = await checkRequest(store, getCallerScope(user), body);
    const { cluster, params, version } = body;
    const incident = body.incident === undefined ? ids.next() : await resolveIncidentId(store, user, body.incident);
    const project =
      body.incident === undefined ? await resolveProject({ store, clock, inventory }, user, body) : undefined;
    const at = clock.now();
    const origin: Origin = { at, actor: { kind: 'user', id: by } };
    const reason = `${by} requested ${body.dryRun ? 'a dry run of ' : ''}runbook ${name}`;
    const input = {
      runbook: { name, params, by, ...(version && { version }), ...(body.dryRun && { isDryRun: true }) },
    };
    await commit(store, { tenant, incident }, async () => {
      if (body.incident !== undefined) {
        const stored = await requireIncident(store, { tenant, incident });
        return { output: null, ...(await buildReinvestigation(store, stored, { reason, input }, origin)) };
      }
      const opened: Incident = {
        ...manualIncident,
        id: incident,
        tenant,
        project,
        title,
        reasons: [{ type: 'requested', request: reason }],
        cluster,
        openedAt: at,
        updatedAt: at,
      };
      return {
        output: null,
        writes: [
          createItem(schemas.incident, keys.incident(tenant, incident), opened),
          createItem(schemas.active, keys.active(tenant, incident), { tenant, incident, since: at }),
          queueInvestigation(opened, 0, input),
        ],
        log: [buildEntry(origin, 'incident_opened', incident, { title, source: 'manual', reason })],
      };
    });
    return { status: 202, body: { incident } };
  },

  'list-executions': async (ports, request) => {
    const { store } = ports;
    const toViews = (items: Remediation[]) => Promise.all(items.map((item) => loadRemediationView(ports, item)));
    const { tenant } = request.user;
    const { runbook, incident, ...query } = request.query;
    const matches = (item: Remediation) =>
      item.runbook !== undefined && (runbook === undefined || runbook === item.runbook.name);
    if (incident !== undefined) {
      const stored = await listItems(
        store,
        schemas.remediation,
        incidentPartition(tenant, await resolveIncidentId(store, request.user, incident)),
        prefixes.remediation,
      );
      const items = stored.map(({ value }) => value).filter(matches);
      return ok({ items: await toViews(items.sort((a, b) => secondsBetween(a.openedAt, b.openedAt))), cursor: null });
    }
    const read = (limit: number, cursor: string | undefined) =>
      store.queryIndex({
        list: indexes.executions(tenant),
        newestFirst: true,
        limit,
        ...(cursor !== undefined && { cursor }),
      });
    const page = await readFilteredPage(schemas.remediation, query, { read, matches });
    return ok({ ...page, items: await toViews(page.items) });
  },

  'get-execution': async (ports, { user, params }) => {
    const { store } = ports;
    const { tenant } = user;
    const [incident, id] = [params.incident, params.execution];
    const { value } = await requireItem(
      store,
      schemas.remediation,
      keys.remediation(tenant, incident, id),
      `execution ${id}`,
    );
    const proposal = await requireItem(
      store,
      schemas.proposal,
      keys.proposal(tenant, incident, value.proposal),
      `the plan of ${id}`,
    );
    return ok(await loadExecution(store, await loadRemediationView(ports, value), proposal.value));
  },
});

const manualIncident = {
  status: 'open',
  source: 'manual',
  webhook: 'api',
  alerts: 0,
  dirty: false,
  remediations: [],
} satisfies Partial<Incident>;

const resolveProject = (ports: TargetPorts, caller: User, { cluster, project }: StartExecutionRequest) =>
  cluster === undefined
    ? selectProject(ports.store, caller, project)
    : authorizeTarget(ports, caller, { cluster, project });

/** Rejects mistakes before an incident is opened for them. */
async function checkRequest(
  store: Store,
  scope: AccessScope,
  { runbook, version, params, incident, cluster, dryRun }: StartExecutionRequest,
): Promise<RunbookDefinition> {
  if (dryRun && incident !== undefined)
    throw new MendgateError(
      'InvalidInput',
      'a dry run cannot use an incident, because that would withdraw its pending plans',
      'Give the parameters instead.',
    );
  const { value } = await requireRunbook(store, scope.tenant, runbook);
  const active = await loadActiveVersion(store, scope, runbook);
  if (active === undefined)
    throw new MendgateError(
      'Conflict',
      `runbook ${runbook} is not active`,
      `Review it, then run \`mendgate runbooks activate ${runbook}\`.`,
    );
  if (version !== undefined && version !== active.version)
    throw new MendgateError(
      'PreconditionFailed',
      `version ${active.version} of runbook ${runbook} is active, and not version ${version}`,
      'Nothing was started. Review the active version, and run it if it fits.',
      { reason: 'changed', name: runbook, changedBy: value.active?.by },
    );
  const { definition } = active;
  const missing = resolveParameters(definition.parameters, params, {}).missing.map(({ name }) => `parameter ${name}`);
  if (cluster === undefined && definition.steps.some(({ uses }) => uses !== undefined)) missing.push('a cluster');
  if (incident === undefined && missing.length > 0)
    throw new MendgateError(
      'InvalidInput',
      `runbook ${runbook} needs ${missing.join(', ')}`,
      'Give what is missing, or an incident to take it from.',
    );
  return definition;
}

async function loadExecution(store: Store, remediation: Remediation, proposal: Proposal): Promise<Execution> {
  const { tenant, incident, plan } = proposal;
  const operations = await loadProposalOperations(store, proposal);
  const requests = await loadItems(store, anyRequest, incidentPartition(tenant, incident), prefixes.approvalRequest);
  const findRecord = (index: number, direction: OperationRecord['direction']) =>
    operations.find((record) => record.step === index && record.direction === direction);
  const steps = listAllSteps(plan).map((step, index): ExecutionStep => {
    const view = toStep(step, index, findRecord(index, 'forward'));
    const request = requests.find(
      ({ value }) => value.proposal === proposal.id && value.confirmation?.topic === getCheckpointTopic(index),
    );
    if (request === undefined) return view;
    const { status, approvals, code, confirmation } = toBallot(request.value);
    return { ...view, command: confirmation?.command ?? view.command, checkpoint: { status, approvals, code } };
  });
  const rollbacks = plan.steps.flatMap((step, index) => {
    const record = findRecord(index, 'rollback');
    return record ? toStep(step, index, record) : [];
  });
  return {
    remediation,
    title: plan.title,
    params: plan.action.params,
    mode: getMode(proposal),
    steps: [...steps, ...rollbacks.reverse()],
  };
}

function getMode({ plan, policy }: Proposal): Execution['mode'] {
  if (policy?.verdict === 'suggest') return 'suggestion';
  if (plan.steps.some((step) => step.type === 'runbook.step' && (step.definition.checkpoint || step.definition.manual)))
    return 'checkpoints';
  return policy?.verdict === 'allow' ? 'automatic' : 'plan_approval';
}

function toStep(step: PlanStep, index: number, record: OperationRecord | undefined): ExecutionStep {
  const isRunbookStep = step.type === 'runbook.step';
  const { command = isRunbookStep ? step.preview : '', log = '', outputs = {} } = record?.output ?? {};
  return {
    number: index + 1,
    direction: record?.direction ?? 'forward',
    title: step.title,
    type: isRunbookStep ? (step.connection?.type ?? 'manual') : step.type,
    host: getHost(step, record?.direction),
    command: String(command),
    outcome: record?.outcome ?? 'not_started',
    message: record?.message ?? '',
    log: String(log),
    outputs,
    startedAt: record?.startedAt,
    completedAt: record?.completedAt,
  };
}

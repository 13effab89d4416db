import type { SuppressedAlert } from '../../contracts/alerts/suppression.ts';
import type { TriageFeedback } from '../../contracts/api/lifecycle.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { BandOverride, Incident, IncidentView } from '../../contracts/incidents/incident.ts';
import { containsWords } from '../../views/incidents/filter.ts';
import { toIncidentView } from '../../views/incidents/status-reason.ts';
import { createSilence, expireSilence, listSilences } from '../alerts/silences.ts';
import { signBandOverride } from '../approvals/band-override.ts';
import { buildCommand, buildTriageFeedback } from '../incidents/commands.ts';
import { buildStopRequest } from '../incidents/controls/stop-verification.ts';
import { mergeIncidents } from '../incidents/merge.ts';
import { buildFixReport } from '../incidents/reported-fixes/report.ts';
import { requestErasure } from '../incidents/retention/erase.ts';
import { previewSilence } from '../incidents/silence-matches.ts';
import { splitIncident } from '../incidents/split.ts';
import { type Origin, refuseIfErased, requireIncident, type Transition } from '../incidents/transitions.ts';
import { commit } from '../platform/store/commit.ts';
import { suppressedPartition } from '../platform/store/keys.ts';
import { readFilteredPage } from '../platform/store/read.ts';
import { type Stored, schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok, type RoutePorts, type UserRequest } from './handler.ts';
import { resolveIncidentId } from './resolve-ids.ts';

/** Handlers for managing incidents and silences. */
export const lifecycleHandlers = defineHandlers('lifecycle', {
  'run-incident-command': async (ports, request) => {
    const { store, clock, ids } = ports;
    const command = request.body;
    if (command.command === 'report_fix')
      return ok(
        await changeIncident(ports, request, (stored, origin) =>
          buildFixReport(store, stored, request.user, command.note, origin),
        ),
      );
    if (command.command !== 'merge' && command.command !== 'split')
      return ok(await changeIncident(ports, request, (stored, origin) => buildCommand(store, stored, command, origin)));
    const { tenant, id } = request.user;
    const target =
      command.command === 'merge' ? await resolveIncidentId(store, request.user, command.into) : ids.next();
    const move = {
      tenant,
      source: request.params.incident,
      target,
      actor: { kind: 'user', id },
      now: clock.now(),
    } as const;
    if (command.command === 'merge') await mergeIncidents(store, { ...move, reason: `requested by ${id}` });
    else await splitIncident(store, move, command.alerts);
    return ok(toIncidentView((await requireIncident(store, { tenant, incident: target })).value));
  },
  'erase-incident': async ({ store, clock }, { user, params }) => {
    const scope = { tenant: user.tenant, incident: params.incident };
    await requestErasure(store, scope, { at: clock.now(), actor: { kind: 'user', id: user.id } });
    return { status: 202, body: toIncidentView((await requireIncident(store, scope)).value) };
  },
  'list-silences': async (ports, { user }) =>
    ok({ items: await listSilences(ports.store, user.tenant, ports.clock.now()), cursor: null }),
  'create-silence': async (ports, { user, body }) => ({
    status: 201,
    body: await createSilence(ports, user, body),
  }),
  'preview-silence': async ({ store }, { user, body }) => ok(await previewSilence(store, user.tenant, body)),
  'expire-silence': async ({ store, clock }, { user, params }) =>
    ok(await expireSilence(store, user, params.silence, clock.now())),
  'list-suppressed-alerts': async ({ store }, { user, query }) => {
    const pk = suppressedPartition(user.tenant);
    const page = await readFilteredPage(schemas.suppressedAlert, query, {
      async read(limit, after) {
        const { items, cursor } = await store.query({ pk, limit, ...(after && { after }) });
        const last = items.at(-1);
        return { items, ...(cursor && last && { cursor: last.sk }) };
      },
      matches: (record) => containsWords(getSearchText(record), query.q),
    });
    return ok(page);
  },
});

/** Handlers that end a verification early, or correct a triage. */
export const overrideHandlers = defineHandlers('overrides', {
  'stop-verification': async (ports, request) => ({
    status: 202,
    body: await changeIncident(ports, request, ({ value }, origin) =>
      buildStopRequest(ports, value, request.user, request.body, origin),
    ),
  }),
  'submit-triage-feedback': async (ports, request) => ok(await reviewTriage(ports, request, request.body)),
});

const getSearchText = ({ alert, cluster, kind, reason }: SuppressedAlert): string =>
  [alert.title, alert.source, [cluster, alert.namespace, alert.resource?.name].join('/'), kind, reason].join(' ');

type ChangePorts = Pick<RoutePorts<'lifecycle'>, 'store' | 'clock' | 'settings'>;
type TriagePorts = RoutePorts<'overrides'>;

/** Applies the caller's triage feedback to the incident in the path. */
export async function reviewTriage(
  ports: TriagePorts,
  request: UserRequest<'incident'>,
  feedback: TriageFeedback,
): Promise<IncidentView> {
  const { band } = feedback;
  const bandOverride = band === undefined ? undefined : await authorizeBand(ports, request, band);
  return changeIncident(ports, request, (stored, origin) =>
    buildTriageFeedback(ports.store, stored, { ...feedback, bandOverride }, origin),
  );
}

/** Skipping approval is reserved for owners, who could also change the policy. */
async function authorizeBand(
  { settings, signer, clock }: TriagePorts,
  request: UserRequest<'incident'>,
  band: string,
): Promise<BandOverride> {
  const caller = request.user;
  const { bands } = (await settings.read(caller.tenant, 'policy')).value;
  if (!Object.hasOwn(bands, band))
    throw new MendgateError('InvalidInput', `unknown band ${band}`, `Use one of: ${Object.keys(bands).join(', ')}.`);
  const canSkipApproval = !bands[band]?.requires_approval;
  if (canSkipApproval && !caller.roles.includes('owner'))
    throw new MendgateError(
      'Forbidden',
      `band ${band} skips approval, so only an owner can select it`,
      'Approve the plan instead.',
    );
  const incident = { tenant: caller.tenant, id: request.params.incident };
  return signBandOverride(signer, incident, { band, by: caller.id, canSkipApproval }, clock.now());
}

/** Commits the caller's change to the incident in the path, and returns the incident. */
export async function changeIncident(
  { store, clock }: ChangePorts,
  request: UserRequest<'incident'>,
  build: (stored: Stored<Incident>, origin: Origin) => Promise<Transition>,
): Promise<IncidentView> {
  const { tenant, id } = request.user;
  const scope = { tenant, incident: request.params.incident };
  await commit(store, scope, async () => {
    const stored = await requireIncident(store, scope);
    refuseIfErased(stored.value);
    const { mergedInto } = stored.value;
    if (mergedInto !== undefined)
      throw new MendgateError(
        'Conflict',
        `incident ${scope.incident} was merged`,
        `Use incident ${mergedInto} instead.`,
      );
    return { output: null, ...(await build(stored, { at: clock.now(), actor: { kind: 'user', id } })) };
  });
  return toIncidentView((await requireIncident(store, scope)).value);
}

import { MendgateError } from '../../contracts/common/errors.ts';
import { toApprovalDetails } from '../../views/api/approvals.ts';
import { formatApprovalName, isOpen } from '../approvals/requests.ts';
import { summarizeApprovals, toRequestFields } from '../approvals/views.ts';
import { omitObjectedCommands } from '../incidents/approval-details.ts';
import { loadIncidentDetails } from '../incidents/details.ts';
import { readEvidencePage } from '../incidents/evidence-viewer/read-page.ts';
import { exportSnapshot } from '../incidents/evidence-viewer/snapshot.ts';
import { listIncidents } from '../incidents/list.ts';
import { loadSubmissionStatus } from '../incidents/proposals/submissions/status.ts';
import { listIncidentSilences } from '../incidents/silence-matches.ts';
import { loadIncidentState } from '../incidents/state.ts';
import { recordChange } from '../platform/store/audit/record-change.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { listItems, loadItem, parseList, requireItem } from '../platform/store/read.ts';
import { anyRequest, schemas } from '../platform/store/schemas.ts';
import { defineHandlers, ok } from './handler.ts';

/** Handlers for reading incidents, their audit logs and their alerts. */
export const incidentHandlers = defineHandlers('incidents', {
  'list-incidents': async ({ store }, { user, query }) => ok(await listIncidents(store, user.tenant, query)),
  'get-incident': async (ports, { user, params }) => {
    const { store } = ports;
    const { tenant } = user;
    const id = params.incident;
    const head = await requireItem(store, schemas.incident, keys.incident(tenant, id), `incident ${id}`);
    const details = await loadIncidentDetails(store, head.value, { ports, viewer: user });
    const requests = details.approvalRequests.filter(isOpen).flatMap((request) => {
      const proposal = details.proposals.find((item) => item.id === request.proposal);
      const { operations } = details;
      return proposal ? toApprovalDetails(request, proposal, details.incident, { operations, viewer: user.id }) : [];
    });
    const silences = await listIncidentSilences(store, details, user, ports.clock.now());
    return ok(
      { ...omitObjectedCommands(details, requests), ...(silences.length > 0 && { silences }) },
      { etag: `"${head.rev}"` },
    );
  },
  'get-incident-approvals': async ({ store }, { user, params }) => {
    const { tenant } = user;
    const id = params.incident;
    const { value: incident } = await requireItem(store, schemas.incident, keys.incident(tenant, id), `incident ${id}`);
    const pk = incidentPartition(tenant, id);
    const [approvalRequests, proposals] = await Promise.all([
      listItems(store, anyRequest, pk, prefixes.approvalRequest),
      listItems(store, schemas.proposal, pk, prefixes.proposal),
    ]);
    return ok(
      summarizeApprovals({
        incident,
        approvalRequests: approvalRequests.map(({ value }) => toRequestFields(value)),
        proposals: proposals.map(({ value }) => value),
        formatName: formatApprovalName,
      }),
    );
  },
  'get-incident-state': async ({ store }, { user, params }) =>
    ok(await loadIncidentState(store, user.tenant, params.incident)),
  'get-incident-proposals': async (ports, { user, params }) =>
    ok(await loadSubmissionStatus(ports, user.tenant, params.incident)),
  'get-incident-log': async ({ store }, { user, params, query }) => {
    const { tenant } = user;
    const id = params.incident;
    const { after, cursor, limit } = query;
    // This is read first, so that it covers no entry that the log lacks.
    const signed = await loadItem(store, schemas.signedHead, keys.signedHead(tenant, id));
    const head = await loadItem(store, schemas.logHead, keys.logHead(tenant, id));
    if (head === undefined)
      throw new MendgateError('NotFound', `incident ${id} not found`, 'Run `mendgate incidents list` to find the ID.');
    const page = await store.query({
      pk: incidentPartition(tenant, id),
      prefix: prefixes.log,
      after: keys.log(tenant, id, cursor ?? after).sk,
      limit,
    });
    const items = parseList(schemas.log, page.items).map(({ value }) => value);
    const lastEntry = page.cursor === undefined ? undefined : items.at(-1);
    return ok({
      items,
      cursor: lastEntry === undefined ? null : String(lastEntry.seq),
      seq: head.value.seq,
      ...(signed?.value.head && { signedHead: signed.value.head }),
    });
  },
  'list-incident-evidence': async (ports, { user, params: { incident: id }, query }) => {
    const head = await requireItem(ports.store, schemas.incident, keys.incident(user.tenant, id), `incident ${id}`);
    return ok(await readEvidencePage(ports, { incident: head.value, user }, query));
  },
  'export-incident-snapshot': async (ports, { user, params: { incident: id } }) => {
    const head = await requireItem(ports.store, schemas.incident, keys.incident(user.tenant, id), `incident ${id}`);
    const bytes = await exportSnapshot(ports, head.value);
    await recordChange(ports, user, 'evidence_exported', id, { bytes: bytes.length });
    return ok(bytes, {
      'content-type': 'application/octet-stream',
      'content-disposition': 'attachment',
      'cache-control': 'no-store',
    });
  },
  'get-alert-raw': async ({ store, objects }, { user, params }) => {
    const { tenant } = user;
    const [incident, alert] = [params.incident, params.alert];
    const record = await loadItem(store, schemas.alert, keys.alert(tenant, incident, alert));
    const bytes = record && (await objects.get(record.value.raw));
    if (bytes === undefined)
      throw new MendgateError(
        'NotFound',
        `incident ${incident} has no alert ${alert}, or its payload was deleted`,
        'Run `mendgate incidents show ID` to list its alerts.',
      );
    // Ignore the sender's content type, so that a browser never executes the untrusted payload.
    return ok(bytes, {
      'content-type': 'application/octet-stream',
      'content-disposition': 'attachment',
      'x-content-type-options': 'nosniff',
    });
  },
});

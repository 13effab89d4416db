import { ProbeRunRecord, StoredManifest } from '../../probes/schedule.ts';
import { Bytes } from '../common.ts';
import { ManifestList, ProbeRunDetails, ProbeRunPage, ProbeRunQuery, SaveManifestRequest } from '../services.ts';
import { approverRoles, defineGetRoute, ownerRoles, type Route } from './route.ts';

const group = 'services';
const manifests = '/api/v1/service-manifests';
const runs = `${manifests}/:manifest/runs` as const;
const errors = ['NotFound'] as const;
const change = { auth: 'user', roles: ownerRoles, group, response: StoredManifest, statuses: [200] } as const;
const start = {
  auth: 'user',
  roles: approverRoles,
  group,
  method: 'POST',
  idempotency: 'response',
  maxBodyBytes: 1024,
  response: ProbeRunRecord,
  statuses: [202],
} as const;

/** Routes for stored service manifests, their runs and their reports. */
export const serviceRoutes = [
  defineGetRoute('list-manifests', manifests, group, 'List service manifests with their latest results', ManifestList),
  {
    ...change,
    id: 'save-manifest',
    method: 'POST',
    path: manifests,
    idempotency: 'response',
    summary: 'Store a service manifest, or replace the one with the same name',
    maxBodyBytes: 128 * 1024,
    body: SaveManifestRequest,
    errors: ['InvalidInput', 'Unsupported', 'Conflict'],
  },
  defineGetRoute('get-manifest', `${manifests}/:manifest`, group, 'Get a service manifest', StoredManifest, {
    errors,
    roles: ownerRoles,
  }),
  {
    ...change,
    id: 'delete-manifest',
    method: 'DELETE',
    path: `${manifests}/:manifest`,
    summary: 'Delete a service manifest and its reports, and resolve its alerts',
    maxBodyBytes: 0,
    errors,
  },
  {
    ...start,
    id: 'start-probe-run',
    path: runs,
    summary: 'Probe the services of a manifest',
    description: 'If a run is in progress, that run is returned. Poll the URL in the Location header for the report.',
    errors,
  },
  {
    ...start,
    id: 'enhance-probe-run',
    path: `${runs}/:run/enhancements`,
    summary: 'Have the LLM investigate the issues of a report',
    description: 'Starts an enhanced run, whose report links to this one. Poll the URL in the Location header.',
    errors: ['NotFound', 'Conflict'],
  },
  defineGetRoute('list-probe-runs', runs, group, 'List the runs of a manifest', ProbeRunPage, {
    query: ProbeRunQuery,
    errors: ['NotFound', 'InvalidInput'],
  }),
  defineGetRoute('get-probe-run', `${runs}/:run`, group, 'Get a run and its report', ProbeRunDetails, { errors }),
  defineGetRoute(
    'get-probe-file',
    `${runs}/:run/files/:file`,
    group,
    'Download a screenshot or another file of a run',
    Bytes,
    { errors, description: 'Use a name that the run lists, or report.html.' },
  ),
] as const satisfies readonly Route[];

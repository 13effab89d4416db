import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { ServiceName } from '../probes/manifest.ts';
import { ProbeReport, ReportId } from '../probes/report.ts';
import { ServiceFixRequest, ServiceFixResponse } from '../probes/review.ts';
import { ProbeRunRecord, StoredManifest } from '../probes/schedule.ts';
import { Bytes, PageQuery, pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

/** A manifest in YAML or JSON. Its variables come only from its own `variables`. */
export const SaveManifestRequest = z.strictObject({
  source: z.string().min(1).max(100_000),
  /** If omitted, an existing schedule is kept, and a new manifest runs every 5 minutes. */
  intervalMinutes: StoredManifest.shape.intervalMinutes.optional(),
});
export type SaveManifestRequest = z.infer<typeof SaveManifestRequest>;
nameSchema({ SaveManifestRequest }, 'A service manifest in YAML or JSON, and how often to run it.');

/** A stored manifest and the current state of its services. */
export const ManifestStatus = StoredManifest.omit({ source: true, manifest: true }).extend({
  name: ServiceName,
  isRunning: z.boolean(),
  latest: ProbeRunRecord.optional(),
  /** The incidents of the alerts that are firing. */
  incidents: z.array(z.strictObject({ service: ServiceName, incident: z.string() })),
});
export type ManifestStatus = z.infer<typeof ManifestStatus>;

/** All stored manifests. */
export const ManifestList = z.strictObject({ items: z.array(ManifestStatus) });
export type ManifestList = z.infer<typeof ManifestList>;
nameSchema({ ManifestList }, 'The service manifests with their latest results.');

/** Selects a page of runs. */
const ProbeRunQuery = PageQuery.extend({ cursor: ReportId.optional() });

/** Runs, newest first. */
export const ProbeRunPage = pageSchema(ProbeRunRecord);
nameSchema({ ProbeRunPage }, 'A page of runs, newest first.');

/** A run. `report` is absent until it has completed, and after its files have been deleted. */
export const ProbeRunDetails = z.strictObject({ run: ProbeRunRecord, report: ProbeReport.optional() });
export type ProbeRunDetails = z.infer<typeof ProbeRunDetails>;
nameSchema({ ProbeRunDetails }, 'A run and its report.');

/** Returns the API path of the manifests, or of something under them. */
export const getManifestPath = (...segments: string[]): string =>
  ['/api/v1/service-manifests', ...segments.map(encodeURIComponent)].join('/');

/** The route behind `mendgate services apply`. It is limited to owners, because the server runs the probes in the request. */
export const serviceFixRoutes = defineRoutes(
  'service-fixes',
  [
    'clock',
    'store',
    'settings',
    'docker',
    'clusters',
    'aws',
    'evidence',
    'connectors',
    'inventory',
    'secrets',
    'git',
    'renderer',
    'parser',
  ],
  {
    'submit-service-fix': {
      endpoint: 'POST /api/v1/service-fixes',
      summary: 'Open an incident with a plan for a fix from a probe report',
      description:
        'The plan passes the dry run, policy and approval like any other. A repeated request returns the same incident.',
      access: { role: 'owner' },
      only: 'local',
      body: ServiceFixRequest,
      maxBodyBytes: 256 * 1024,
      idempotency: 'inherent',
      response: ServiceFixResponse,
      statuses: [202],
      errors: ['Unprocessable'],
    },
  },
);

/** Routes for stored service manifests, their runs and their reports. */
export const serviceRoutes = defineRoutes(
  'services',
  ['clock', 'ids', 'store', 'probeJobs', 'llmJobs', 'reportReader'],
  {
    'list-manifests': {
      endpoint: 'GET /api/v1/service-manifests',
      summary: 'List service manifests with their latest results',
      access: { role: 'viewer', scope: 'read' },
      response: ManifestList,
    },
    'save-manifest': {
      endpoint: 'POST /api/v1/service-manifests',
      summary: 'Store a service manifest, or replace the one with the same name',
      access: { role: 'owner', scope: 'services' },
      body: SaveManifestRequest,
      maxBodyBytes: 128 * 1024,
      idempotency: 'response',
      ifMatch: 'optional',
      etag: true,
      response: StoredManifest,
      errors: ['Conflict'],
    },
    'get-manifest': {
      endpoint: 'GET /api/v1/service-manifests/:manifest',
      summary: 'Get a service manifest',
      access: { role: 'owner', scope: 'services' },
      etag: true,
      response: StoredManifest,
      errors: ['NotFound'],
    },
    'delete-manifest': {
      endpoint: 'DELETE /api/v1/service-manifests/:manifest',
      summary: 'Delete a service manifest and its reports, and resolve its alerts',
      access: { role: 'owner', scope: 'services' },
      ifMatch: 'optional',
      response: StoredManifest,
      errors: ['NotFound'],
    },
    'start-probe-run': {
      endpoint: 'POST /api/v1/service-manifests/:manifest/runs',
      summary: 'Probe the services of a manifest',
      description: 'If a run is in progress, that run is returned. Poll the URL in the Location header for the report.',
      access: { role: 'approver', scope: 'services' },
      maxBodyBytes: 1024,
      idempotency: 'response',
      response: ProbeRunRecord,
      statuses: [202],
      errors: ['NotFound'],
    },
    'enhance-probe-run': {
      endpoint: 'POST /api/v1/service-manifests/:manifest/runs/:run/enhancements',
      summary: 'Have the LLM investigate the issues of a report',
      description: 'Starts an enhanced run, whose report links to this one. Poll the URL in the Location header.',
      access: { role: 'approver', scope: 'services' },
      maxBodyBytes: 1024,
      idempotency: 'response',
      response: ProbeRunRecord,
      statuses: [202],
      errors: ['NotFound', 'Conflict'],
    },
    'list-probe-runs': {
      endpoint: 'GET /api/v1/service-manifests/:manifest/runs',
      summary: 'List the runs of a manifest',
      access: { role: 'viewer', scope: 'read' },
      query: ProbeRunQuery,
      response: ProbeRunPage,
      errors: ['NotFound'],
    },
    'get-probe-run': {
      endpoint: 'GET /api/v1/service-manifests/:manifest/runs/:run',
      summary: 'Get a run and its report',
      access: { role: 'viewer', scope: 'read' },
      response: ProbeRunDetails,
      errors: ['NotFound'],
    },
    'get-probe-file': {
      endpoint: 'GET /api/v1/service-manifests/:manifest/runs/:run/files/:file',
      summary: 'Download a screenshot or another file of a run',
      description: 'Use a name that the run lists, or report.html.',
      access: { role: 'viewer', scope: 'read' },
      response: Bytes,
      errors: ['NotFound'],
    },
  },
);

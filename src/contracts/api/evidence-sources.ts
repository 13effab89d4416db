import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { ConnectionTest } from '../connectors/connection.ts';
import { StoreSecretQuery } from '../connectors/credential.ts';
import { EvidenceSourceType, PutEvidenceSourceRequest, StoredSource } from '../diagnosis/evidence-sources.ts';
import { defineRoutes } from './routes/route.ts';

const EvidenceSourceList = z.strictObject({ items: z.array(StoredSource), types: z.array(EvidenceSourceType) });
nameSchema({ EvidenceSourceList }, "The tenant's stored evidence sources, and the types that can be added.");

const ports = ['clock', 'store', 'evidenceSetup', 'secretHasher'] as const;

/** Routes for stored evidence sources. */
export const evidenceSourceRoutes = defineRoutes('evidence-sources', ports, {
  'list-evidence-sources': {
    endpoint: 'GET /api/v1/evidence-sources',
    summary: 'List evidence sources, without their credentials',
    access: { role: 'owner' },
    response: EvidenceSourceList,
  },
  'get-evidence-source': {
    endpoint: 'GET /api/v1/evidence-sources/:source',
    summary: 'Get an evidence source, without its credential',
    access: { role: 'owner' },
    etag: true,
    response: StoredSource,
    errors: ['NotFound'],
  },
  'put-evidence-source': {
    endpoint: 'PUT /api/v1/evidence-sources/:source',
    summary: 'Create or replace an evidence source',
    access: { role: 'owner' },
    query: StoreSecretQuery,
    body: PutEvidenceSourceRequest,
    ifMatch: 'optional',
    etag: true,
    response: StoredSource,
    errors: ['Unprocessable', 'NotFound'],
  },
  'delete-evidence-source': {
    endpoint: 'DELETE /api/v1/evidence-sources/:source',
    summary: 'Delete an evidence source and its credential',
    access: { role: 'owner' },
    ifMatch: 'optional',
    response: StoredSource,
    errors: ['NotFound'],
  },
});

/** It has its own path, because on AWS the function that reads a source cannot change it. */
export const evidenceTestRoutes = defineRoutes('evidence-tests', ['clock', 'store', 'inventory', 'evidence'], {
  'test-evidence-source': {
    endpoint: 'POST /api/v1/evidence-tests/:source',
    summary: 'Read a sample from an evidence source',
    access: { role: 'owner' },
    maxBodyBytes: 0,
    idempotency: 'inherent',
    response: ConnectionTest,
    errors: ['NotFound'],
  },
});

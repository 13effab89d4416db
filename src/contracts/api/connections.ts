import { ConnectionList, ConnectionSpec, ConnectionTest, NamedConnection } from '../connectors/connection.ts';
import { Credential, CredentialList, PutCredentialRequest, StoreSecretQuery } from '../connectors/credential.ts';
import { defineRoutes } from './routes/route.ts';

/** Routes for named connections and their credentials. */
export const connectionRoutes = defineRoutes(
  'connections',
  ['clock', 'store', 'credentialWriter', 'secretHasher', 'connectionTester'],
  {
    'list-connections': {
      endpoint: 'GET /api/v1/connections',
      summary: 'List connections',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      response: ConnectionList,
    },
    'get-connection': {
      endpoint: 'GET /api/v1/connections/:connection',
      summary: 'Get a connection',
      access: { role: 'viewer', scope: 'read', projectMembers: true },
      etag: true,
      response: NamedConnection,
      errors: ['NotFound'],
    },
    'put-connection': {
      endpoint: 'PUT /api/v1/connections/:connection',
      summary: 'Create or replace a connection',
      access: { role: 'owner' },
      body: ConnectionSpec,
      ifMatch: 'optional',
      etag: true,
      response: NamedConnection,
      errors: ['Unprocessable'],
    },
    'delete-connection': {
      endpoint: 'DELETE /api/v1/connections/:connection',
      summary: 'Delete a connection',
      access: { role: 'owner' },
      ifMatch: 'optional',
      response: NamedConnection,
      errors: ['NotFound'],
    },
    'test-connection': {
      endpoint: 'POST /api/v1/connections/:connection/test',
      summary: 'Connect, sign in and send a request that changes nothing',
      access: { role: 'approver', projectMembers: true },
      maxBodyBytes: 0,
      idempotency: 'inherent',
      response: ConnectionTest,
      errors: ['NotFound'],
    },
    'list-credentials': {
      endpoint: 'GET /api/v1/credentials',
      summary: 'List credentials, without their values',
      access: { role: 'owner' },
      response: CredentialList,
    },
    'get-credential': {
      endpoint: 'GET /api/v1/credentials/:credential',
      summary: 'Get a credential, without its value',
      access: { role: 'owner' },
      etag: true,
      response: Credential,
      errors: ['NotFound'],
    },
    'put-credential': {
      endpoint: 'PUT /api/v1/credentials/:credential',
      summary: 'Create or replace a credential',
      access: { role: 'owner' },
      query: StoreSecretQuery,
      body: PutCredentialRequest,
      ifMatch: 'optional',
      etag: true,
      response: Credential,
      errors: ['Unprocessable'],
    },
    'delete-credential': {
      endpoint: 'DELETE /api/v1/credentials/:credential',
      summary: 'Delete a credential that no connection uses',
      access: { role: 'owner' },
      ifMatch: 'optional',
      response: Credential,
      errors: ['NotFound', 'Conflict'],
    },
  },
);

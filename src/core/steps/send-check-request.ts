import * as z from 'zod';
import type { Json } from '../../contracts/common/json.ts';
import { Name } from '../../contracts/connectors/credential.ts';
import { ConnectorRequest } from '../../contracts/connectors/request.ts';
import { AccessScope } from '../../contracts/tenancy/project.ts';
import { defineStep } from './step.ts';

/** Sends the read-only request of a runbook's check on behalf of a function that on AWS cannot read credentials. */
export const sendCheckRequest = defineStep({
  id: 'send-check-request',
  name: 'Send check request',
  // The tenant is nested, so that no bulkhead applies here. The caller has its own.
  input: z.strictObject({
    scope: AccessScope,
    connection: Name,
    request: ConnectorRequest,
    limits: z.object({ timeoutSeconds: z.number().positive(), maxOutputBytes: z.int().positive() }),
  }),
  run: ({ connectors }, { scope, connection, request, limits }): Promise<Json> =>
    connectors.run(scope, connection, request, { ...limits, readOnly: true }),
});

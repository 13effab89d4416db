import * as z from 'zod';
import { AlertSource } from '../../contracts/alerts/alert.ts';
import { Webhook } from '../../contracts/alerts/webhook.ts';
import { SettingName } from '../../contracts/config/settings.ts';
import { Name } from '../../contracts/connectors/credential.ts';
import { Repository } from '../../contracts/gitops/repository.ts';
import { Runbook } from '../../contracts/runbooks/runbook.ts';
import { Project } from '../../contracts/tenancy/project.ts';
import { Tenant } from '../../contracts/tenancy/tenant.ts';

const id = z.string().min(1);

/** The path parameters that are more than the ID of the thing that they are named after. */
const pathParameters: Readonly<Record<string, { readonly schema: z.ZodType; readonly description: string }>> = {
  source: { schema: AlertSource, description: 'The alert source' },
  webhook: { schema: Webhook.shape.id, description: 'The webhook ID' },
  runbook: { schema: Runbook.shape.name, description: 'The runbook name' },
  execution: { schema: id, description: 'The execution ID within the incident' },
  project: { schema: Project.shape.id, description: 'The project name' },
  tenant: { schema: Tenant.shape.id, description: 'The tenant ID' },
  repository: { schema: Repository.shape.id, description: 'The repository name' },
  manifest: { schema: id, description: 'The service manifest name' },
  run: { schema: id, description: 'The probe run ID' },
  file: { schema: id, description: 'The file name within the run' },
  alert: { schema: id, description: 'The alert ID within the incident' },
  approvalRequest: { schema: id, description: 'The name INCIDENT.APPROVAL, the code or ID of an open request' },
  channel: { schema: Name, description: 'The channel name' },
  connection: { schema: Name, description: 'The connection name' },
  credential: { schema: Name, description: 'The credential name' },
  proposal: { schema: id, description: 'The proposal name: INCIDENT.PROPOSAL' },
  name: { schema: SettingName, description: 'The setting name' },
  cluster: { schema: id, description: 'The cluster ID, as configured on a webhook' },
  namespace: { schema: id, description: 'The Kubernetes namespace' },
  pod: { schema: id, description: 'The pod name' },
  deadLetter: { schema: id, description: 'The dead letter ID' },
  job: { schema: id, description: 'The ingestion job ID' },
  token: { schema: id, description: 'The token or session ID' },
};

/** Returns the schema and description of a path parameter. */
export const describePathParameter = (name: string) =>
  pathParameters[name] ?? { schema: id, description: `The ${name} ID` };

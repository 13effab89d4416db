import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { createDynamoStore } from '../../../../src/adapters/store/dynamodb/store.ts';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../../src/contracts/api/common.ts';
import type { Role } from '../../../../src/contracts/auth/user.ts';
import type { IncidentView } from '../../../../src/contracts/incidents/incident.ts';
import { createKubeClient, pollUntil } from '../../../../tools/k8s/kube.ts';
import { account, region } from '../../../../tools/stack/up.ts';
import type { DeploymentInfo } from './deploy.ts';
import { createEmulatorClient } from './emulator-client.ts';
import { signToken } from './issuer.ts';

export const tenant = 'default';
/** Each poll invokes a function, which competes with the workflow for CPU time. */
const intervalMs = 400;

/** Creates a test client for the deployed stack's API, functions and table. */
export function createDeploymentClient({ endpoint, outputs, issuer, controlPlane }: DeploymentInfo) {
  const aws = createEmulatorClient(endpoint);
  const invokeFunction = (name: string, payload: object) => aws.invoke(`mendgate-${name}`, payload);
  const config = { endpoint, region, credentials: { accessKeyId: 'test', secretAccessKey: 'test' } };
  const store = createDynamoStore({
    client: DynamoDBDocumentClient.from(new DynamoDBClient(config)),
    table: outputs.IncidentsTableName ?? '',
  });
  // Use the emulator's path-style URL, because the API's hostname does not resolve.
  const address = `${endpoint}/_aws/execute-api/${outputs.ApiId}/$default`;

  async function request(
    method: string,
    path: string,
    { token, body, headers = {} }: RequestOptions = {},
  ): Promise<ApiResponse> {
    const response = await fetch(address + path, {
      method,
      headers: {
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
        ...(body !== undefined && { 'content-type': 'application/json' }),
        ...headers,
      },
      ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    });
    const text = await response.text();
    return { status: response.status, body: text === '' ? undefined : JSON.parse(text) };
  }

  async function get<T>(path: string, token: string): Promise<T> {
    const { status, body } = await request('GET', path, { token });
    if (status !== 200) throw new Error(`GET ${path}: ${status} ${JSON.stringify(body)}`);
    return body as T;
  }

  return {
    address,
    config,
    outputs,
    issuer,
    controlPlane,
    store,
    admin: createKubeClient(controlPlane.kubeconfigs.admin),
    request,
    get,
    aws,
    invoke: invokeFunction,
    /** Changes fields of a settings document, and returns the document as it was. */
    async updateSettings(name: string, fields: object, token: string): Promise<object> {
      const path = `/api/v1/settings/${name}`;
      const { version, document } = await get<{ version: number; document: object }>(path, token);
      const headers = { 'if-match': `"${version}"` };
      const response = await request('PUT', path, { token, headers, body: { ...document, ...fields } });
      if (response.status !== 200) throw new Error(`PUT ${path}: ${JSON.stringify(response)}`);
      return document;
    },
    /** Creates a user through the operator function and returns a JWT for them. */
    async createUser(subject: string, ...roles: Role[]): Promise<string> {
      const email = `${subject}@example.com`;
      const { failed, payload: response } = await invokeFunction('create-user', {
        id: subject,
        name: subject,
        roles,
        subject,
        email,
      });
      if (failed) throw new Error(`create-user failed: ${JSON.stringify(response)}`);
      return signToken(issuer, subject);
    },
    /** Creates an Alertmanager webhook and returns a function that posts to it. */
    async createWebhook(id: string, source = 'alertmanager'): Promise<(payload: unknown) => Promise<ApiResponse>> {
      const webhook = { id, source, auth: { kind: 'bearer' }, cluster: 'prod' };
      const subject = 'webhook-admin';
      // Fails harmlessly if another test has created the user.
      await invokeFunction('create-user', { id: subject, name: subject, roles: ['owner'], subject });
      const token = await signToken(issuer, subject);
      const { status, body } = await request('POST', '/api/v1/webhooks', { token, body: webhook });
      if (status !== 201) throw new Error(`Cannot create webhook ${id}: ${JSON.stringify(body)}`);
      const { headers } = body as { headers: Record<string, string> };
      return (payload) => request('POST', `/webhooks/${source}/${id}`, { headers, body: payload });
    },
    /** Returns the emails sent to a user. */
    async listEmails(subject: string): Promise<SentEmail[]> {
      const response = await fetch(`${endpoint}/_ministack/ses/messages`);
      const { messages } = (await response.json()) as { messages: Record<string, SentEmail[]> };
      return (messages[account] ?? []).filter(({ To }) => To.includes(`${subject}@example.com`));
    },
    /** Returns a user's approval email, and its link split into the page URL and the signed fragment. */
    async waitForApprovalEmail(subject: string, incident: string) {
      const isRequest = ({ BodyText }: SentEmail) => BodyText.includes('/decide#') && BodyText.includes(incident);
      const find = async () => (await this.listEmails(subject)).find(isRequest);
      const email: SentEmail = await pollUntil('the approval email', find, { timeoutMs: 120_000, intervalMs });
      const [, page = '', text = ''] = /(https:\/\/\S+)#(\S+)/.exec(email.BodyText) ?? [];
      return { email, link: { page, text } };
    },
    async findIncident(namespace: string, token: string): Promise<IncidentView | undefined> {
      const { items } = await get<ListResponse<IncidentView>>('/api/v1/incidents?limit=100', token);
      return items.find((item) => item.namespace === namespace);
    },
    async waitForApprovalRequest(namespace: string, token: string): Promise<ApprovalDetails> {
      return pollUntil(
        `an approval request in ${namespace}`,
        async () =>
          (await get<ListResponse<ApprovalDetails>>('/api/v1/approvals', token)).items.find(
            (approvalRequest) => approvalRequest.plan.target.namespace === namespace,
          ),
        { timeoutMs: 180_000, intervalMs },
      ).catch(async (error: unknown) => {
        const incident = JSON.stringify(await this.findIncident(namespace, token));
        throw new Error(`${error instanceof Error ? error.message : error}: ${incident}`);
      });
    },
    async waitForIncidentEnd(namespace: string, token: string, within = 90_000): Promise<IncidentView> {
      return pollUntil(
        `the incident in ${namespace} to end`,
        async () => {
          const incident = await this.findIncident(namespace, token);
          return incident && ['recovered', 'looks_healthy', 'escalated', 'closed'].includes(incident.status)
            ? incident
            : undefined;
        },
        { timeoutMs: within, intervalMs },
      );
    },
  };
}

/** Builds the EventBridge event of a CloudWatch alarm on one metric. */
export function buildAlarmStateChange(alarmName: string, metric: object, value: string) {
  const time = new Date().toISOString();
  return {
    id: `${alarmName}-${value}`,
    time,
    source: 'aws.cloudwatch',
    'detail-type': 'CloudWatch Alarm State Change',
    account,
    region,
    resources: [`arn:aws:cloudwatch:${region}:${account}:alarm:${alarmName}`],
    detail: { alarmName, state: { value, timestamp: time }, configuration: { metrics: [{ metricStat: { metric } }] } },
  };
}

/** An email recorded by the emulator. */
export interface SentEmail {
  Source: string;
  To: string[];
  Subject: string;
  BodyText: string;
  BodyHtml: string;
}
interface RequestOptions {
  token?: string;
  body?: unknown;
  headers?: Record<string, string>;
}
interface ApiResponse {
  status: number;
  body: unknown;
}

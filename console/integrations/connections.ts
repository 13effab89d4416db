import {
  allowsModelSql,
  credentialTypes,
  modelSqlAccess,
  type NamedConnection,
  sharedAccess,
} from '../../src/contracts/connectors/connection.ts';
import {
  type Credential,
  CredentialStore,
  CredentialType,
  tenantTag,
} from '../../src/contracts/connectors/credential.ts';
import { ConnectionType } from '../../src/contracts/connectors/request.ts';
import type { RequestBody } from '../../src/shared/api/client.ts';
import { formatAccess, formatAddress } from '../../src/views/connectors/connection.ts';
import { api } from '../api/client.ts';
import { canApprove, isOwner } from '../app/session.ts';
import { type Field, splitList } from '../components/form-dialog.tsx';
import type { Form, Integration } from './integration.ts';
import { loadForm } from './integration.ts';

const warn = (name: string) => `Runbooks will no longer be able to use ${name}.`;

export const connectionIntegration: Integration = {
  title: 'Connections',
  noun: 'connection',
  description: 'The hosts, databases and APIs that plans use.',
  async load({ me }) {
    const credentials = isOwner(me) ? (await api.call('list-credentials')).items : [];
    return {
      items: (await api.call('list-connections')).items.map(({ name, spec }) => ({
        name,
        details: [
          spec.type,
          formatAddress(spec),
          formatAccess(spec),
          allowsModelSql(spec) ? modelSqlAccess : undefined,
          spec.credential,
        ],
        edit: () =>
          loadForm(api.callWithEtag('get-connection', { params: { connection: name } }), (current) =>
            buildConnectionForm(credentials, current.spec),
          ),
        remove: {
          warning: warn(name),
          submit: (ifMatch) => api.call('delete-connection', { params: { connection: name }, ifMatch }),
        },
      })),
      add: buildConnectionForm(credentials),
      test: canApprove(me) && (async (connection) => [await api.call('test-connection', { params: { connection } })]),
    };
  },
};

export const credentialIntegration: Integration = {
  title: 'Credentials',
  noun: 'credential',
  description: 'The passwords, keys and tokens of connections and channels.',
  isVisible: isOwner,
  load: async () => ({
    items: (await api.call('list-credentials')).items.map((item) => ({
      name: item.name,
      details: [item.type, `Stored in ${item.store}`, item.path, item.environment, item.service],
      edit: () =>
        loadForm(api.callWithEtag('get-credential', { params: { credential: item.name } }), buildCredentialForm),
      remove: {
        warning: warn(item.name),
        submit: (ifMatch) => api.call('delete-credential', { params: { credential: item.name }, ifMatch }),
      },
    })),
    add: buildCredentialForm(),
  }),
};

const required = (name: string, label: string): Field => ({ name, label, required: true });
const username = required('username', 'User');
const ca: Field = { name: 'ca', label: 'CA certificates', description: 'PEM, for a private CA.', multiline: true };
const server = [
  required('host', 'Host'),
  { name: 'port', label: 'Port', description: 'Defaults to the standard port.' },
  username,
];
const modelSql = { byUser: 'a user runs it', byMendgate: 'Mendgate runs it' };
const database = [
  ...server,
  required('database', 'Database'),
  { name: 'tls', label: 'TLS', initial: 'verify-full', options: ['verify-full', 'require', 'disable'] },
  ca,
  {
    name: 'modelSql',
    label: "The model's SQL",
    description: 'Mendgate runs a statement only after the approvers have confirmed its exact text.',
    initial: modelSql.byUser,
    options: Object.values(modelSql),
  },
];
const apiFields = [
  required('url', 'Base URL'),
  { name: 'testPath', label: 'Test path', description: 'What a test requests, such as /health.' },
  { name: 'allowedOrigins', label: 'Other allowed origins', description: 'Separated by commas.' },
  ca,
];

const connectionFields: Record<ConnectionType, Field[]> = {
  ssh: [
    ...server,
    {
      ...required('hostKey', 'Host key'),
      description: 'The content of /etc/ssh/ssh_host_ed25519_key.pub on the host.',
    },
  ],
  postgres: database,
  mysql: database,
  odbc: [required('dsn', 'Data source name'), username],
  http: [
    ...apiFields,
    { name: 'username', label: 'User', description: 'For basic authentication.' },
    { name: 'header', label: 'Token header', description: 'Leave it empty to send a bearer token.' },
  ],
  aws: [
    required('region', 'Region'),
    {
      name: 'roleArn',
      label: 'Role ARN',
      description: 'Instead of a credential. The role must be named mendgate.TENANT.*.',
    },
  ],
  azure: apiFields,
  gcp: apiFields,
};

const valueHints: Record<CredentialType, string> = {
  password: 'The password.',
  token: 'The token.',
  'ssh-key': 'The private key, or JSON with privateKey and passphrase.',
  aws: 'JSON with accessKeyId and secretAccessKey.',
  azure: 'JSON with tenantId, clientId and clientSecret.',
  slack: 'JSON with botToken, and appToken or signingSecret.',
  gcp: 'The JSON key of a service account.',
};

const buildConnectionForm = (credentials: readonly Credential[], current?: NamedConnection['spec']): Form => ({
  types: ConnectionType.options,
  saved: current && {
    ...current,
    access: formatAccess(current),
    modelSql: allowsModelSql(current) ? modelSql.byMendgate : modelSql.byUser,
  },
  listFields(values) {
    const type = ConnectionType.parse(values.type);
    const names = credentials.filter((item) => credentialTypes[type].includes(item.type)).map(({ name }) => name);
    return [
      {
        name: 'credential',
        label: 'Credential',
        description: `Add one of type ${credentialTypes[type].join(' or ')} first.`,
        options: names,
        ...(type === 'http' || type === 'aws' ? { blankOption: 'None' } : { required: true }),
      },
      ...connectionFields[type],
      {
        name: 'access',
        label: 'Access',
        description: 'Unless a project owns the connection or it is shared, writes need an approver for all projects.',
        initial: 'read-only',
        options: ['read-only', 'read-write', sharedAccess],
      },
    ];
  },
  save({ name, access, modelSql: runner, port, allowedOrigins, ...rest }, precondition) {
    const body: object = {
      ...rest,
      readOnly: access !== 'read-write' && access !== sharedAccess,
      shared: access === sharedAccess || undefined,
      allowModelSql: runner === modelSql.byMendgate || undefined,
      port: port && Number(port),
      allowedOrigins: splitList(allowedOrigins),
    };
    return api.call('put-connection', {
      params: { connection: name },
      body: body as RequestBody<'put-connection'>,
      ...precondition,
    });
  },
});

const referenceFields: Field[] = [
  { ...required('path', 'Path'), description: `The secret must have the tag ${tenantTag} with your tenant's name.` },
  { name: 'field', label: 'Field', description: 'Selects one field of a JSON secret.' },
];

const buildCredentialForm = (saved?: Credential): Form => ({
  types: CredentialType.options,
  saved,
  listFields({ type, store = saved?.store ?? 'mendgate' }) {
    const value = {
      ...required('value', 'Value'),
      description: `${valueHints[CredentialType.parse(type)]} It is never shown again.`,
      secret: true,
      multiline: type !== 'password' && type !== 'token',
    };
    return [
      { name: 'store', label: 'Store', initial: 'mendgate', options: CredentialStore.options },
      ...(store === 'mendgate' ? [value] : referenceFields),
      { name: 'environment', label: 'Environment' },
      { name: 'service', label: 'Service' },
    ];
  },
  save: ({ name, ...body }, precondition) =>
    api.call('put-credential', {
      params: { credential: name },
      body: body as RequestBody<'put-credential'>,
      ...precondition,
    }),
});

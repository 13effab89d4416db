import { type ReactNode, useState } from 'react';
import { type Project, parseScopes } from '../../src/contracts/tenancy/project.ts';
import type { Tenant } from '../../src/contracts/tenancy/tenant.ts';
import { formatScope } from '../../src/views/tenancy/project.ts';
import { api, toApiError } from '../api/client.ts';
import { useProjects, useTenants } from '../api/tenancy.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import {
  confirm,
  confirmRemoval,
  type DialogForm,
  EditDialog,
  type Field,
  FormDialog,
  type FormValues,
  type Removal,
  splitList,
} from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { type NewSecret, SecretAlert } from '../components/secret-alert.tsx';

/** Splits at white space, except for that around a comma or an equals sign. */
const splitScopes = (text = ''): string[] =>
  text
    .replace(/ *([,=]) */g, '$1')
    .split(/,?\s+|,$/)
    .filter(Boolean);
const nameField: Field = { name: 'id', label: 'Name', required: true };
const ownerFields: Field[] = [
  { name: 'owner', path: 'owner.id', label: 'User ID of the first owner', required: true },
  { name: 'email', path: 'owner.email', label: 'Email address of the owner' },
];

const getProjectFields = (project?: Project): Field[] => [
  { name: 'description', label: 'Description', initial: project?.description },
  {
    name: 'scopes',
    label: 'Scopes',
    description: 'One per line: a whole cluster, such as prod, or namespaces, such as prod=billing,ledger.',
    multiline: true,
    initial: project?.scopes.map(formatScope).join('\n'),
  },
  {
    name: 'connections',
    label: 'Connections',
    description: 'One per line. Other projects cannot see or use them.',
    multiline: true,
    initial: project?.connections.join('\n'),
  },
];
const toProjectBody = ({ scopes, connections, ...rest }: FormValues) => ({
  ...rest,
  scopes: splitScopes(scopes).flatMap(parseScopes),
  connections: splitList(connections) ?? [],
});

const getTenantFields = (tenant?: Tenant): Field[] => [
  {
    name: 'clusters',
    label: 'Clusters',
    description: 'One per line. Your own tenant loses access to them.',
    multiline: true,
    initial: tenant?.clusters.join('\n'),
  },
];
const toTenantBody = ({ clusters }: FormValues) => ({ clusters: splitList(clusters) ?? [] });

async function loadProjectForm(project: string): Promise<DialogForm> {
  const params = { project };
  const { body, etag } = await api.callWithEtag('get-project', { params });
  return {
    version: etag,
    fields: getProjectFields(body),
    submit: (values) => api.call('update-project', { params, body: toProjectBody(values), ifMatch: etag }),
  };
}

async function loadProjectRemoval(project: string): Promise<Removal> {
  const params = { project };
  const { body, etag } = await api.callWithEtag('get-project', { params });
  return {
    version: etag,
    lines: [[project, body.description].filter(Boolean).join(': '), 'Its incidents and documents are kept.'],
    submit: () => api.call('delete-project', { params, ifMatch: etag }),
  };
}

async function loadTenantForm(tenant: string): Promise<DialogForm> {
  const params = { tenant };
  const { body, etag } = await api.callWithEtag('get-tenant', { params });
  return {
    version: etag,
    fields: getTenantFields(body),
    submit: (values) => api.call('update-tenant', { params, body: toTenantBody(values), ifMatch: etag }),
  };
}

async function setSuspended(tenant: string, suspended: boolean) {
  const { body, etag = '' } = await api.callWithEtag('get-tenant', { params: { tenant } });
  return api.call('update-tenant', { params: { tenant }, body: { clusters: body.clusters, suspended }, ifMatch: etag });
}

/** Manages projects and, for owners of the primary tenant, the other tenants. */
export function ProjectsPage(): ReactNode {
  const me = useCurrentUser();
  const canEdit = isOwner(me);
  const create = ({ id = '', ...values }: FormValues) =>
    api.call('create-project', { body: { id, ...toProjectBody(values) } });
  return (
    <div className="mg-stack">
      <ResourceTable
        variant="h1"
        title="Projects"
        description={`A project owns the new incidents in its scopes. Users who are limited to it see no others. You are in tenant ${me.tenant}.`}
        empty="No projects"
        query={useProjects()}
        getName={({ id }) => id}
        columns={{
          Name: ({ id }) => id,
          Description: ({ description }) => description || '-',
          Scopes: ({ scopes }) => scopes.map(formatScope).join(', ') || '-',
          Connections: ({ connections }) => connections.join(', ') || '-',
        }}
        create={{
          'Create project':
            canEdit &&
            ((onClose) => (
              <FormDialog
                title="Create project"
                fields={[nameField, ...getProjectFields()]}
                submit={create}
                onClose={onClose}
              />
            )),
        }}
        edit={({ id: project }) => ({
          Edit:
            canEdit &&
            ((onClose) => (
              <EditDialog title={`Update ${project}`} load={() => loadProjectForm(project)} onClose={onClose} />
            )),
          Delete: canEdit && confirmRemoval('Delete project', () => loadProjectRemoval(project)),
        })}
      />
      {canEdit && <Tenants />}
    </div>
  );
}

function Tenants(): ReactNode {
  const query = useTenants();
  const [secret, setSecret] = useState<NewSecret>();
  const create = async ({ id = '', owner = '', email, ...values }: FormValues) => {
    const { signIn } = await api.call('create-tenant', {
      body: { id, ...toTenantBody(values), owner: { id: owner, email } },
    });
    if (signIn)
      setSecret({ title: `Sign-in link for ${signIn.user}`, note: 'Send it to them.', values: { Link: signIn.link } });
  };
  if (query.error && toApiError(query.error).status === 403) return null;
  const fields = [nameField, ...ownerFields, ...getTenantFields()];
  return (
    <ResourceTable
      title="Other tenants"
      description="A tenant is a separate organization with its own users, settings and data."
      empty="No other tenants"
      notice={secret && <SecretAlert secret={secret} onDismiss={() => setSecret(undefined)} />}
      query={query}
      getName={({ id }) => id}
      columns={{
        Name: ({ id }) => id,
        Clusters: ({ clusters }) => clusters.join(', ') || '-',
        Status: ({ suspended }) => (suspended ? 'Suspended' : 'Active'),
      }}
      create={{
        'Create tenant': (onClose) => (
          <FormDialog title="Create tenant" fields={fields} submit={create} onClose={onClose} />
        ),
      }}
      edit={({ id: tenant, suspended }) => ({
        Edit: (onClose) => (
          <EditDialog title={`Update ${tenant}`} load={() => loadTenantForm(tenant)} onClose={onClose} />
        ),
        Suspend:
          !suspended &&
          confirm(
            'Suspend tenant',
            `The users, tokens and webhooks of ${tenant} are rejected, and its kill switch is turned on.`,
            () => setSuspended(tenant, true),
          ),
        Resume:
          !!suspended &&
          confirm('Resume tenant', `${tenant} gets its access back. Its kill switch stays on.`, () =>
            setSuspended(tenant, false),
          ),
      })}
    />
  );
}

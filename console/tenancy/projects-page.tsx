import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import Header from '@cloudscape-design/components/header';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { HttpResult } from '../../src/contracts/api/client.ts';
import type { CreatedTenant } from '../../src/contracts/api/tenancy.ts';
import { formatScope, type Project, parseScopes } from '../../src/contracts/tenancy/project.ts';
import type { Tenant } from '../../src/contracts/tenancy/tenant.ts';
import { ReportTable } from '../analytics/report-table.tsx';
import { api, toApiError } from '../api/client.ts';
import { useProjects, useTenants } from '../api/tenancy.ts';
import { useNotifications } from '../app/notifications.tsx';
import { isOwner, useCurrentUser } from '../app/session.ts';
import { type Field, FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { QueryContent } from '../components/section.tsx';

const splitWords = (text = ''): string[] => text.split(/\s+/).filter(Boolean);
const nameField: Field = { name: 'id', label: 'Name', required: true };
const ownerFields: Field[] = [
  { name: 'owner', label: 'User ID of the first owner', required: true },
  { name: 'email', label: 'Email address of the owner' },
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
  scopes: splitWords(scopes).flatMap(parseScopes),
  connections: splitWords(connections),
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
const toTenantBody = ({ clusters }: FormValues) => ({ clusters: splitWords(clusters) });

/** Manages projects and, for owners of the primary tenant, the other tenants. */
export function ProjectsPage(): ReactNode {
  const me = useCurrentUser();
  return (
    <SpaceBetween size="l">
      <Header variant="h1" description={`You are in tenant ${me.tenant}.`}>
        Projects and tenants
      </Header>
      <Projects canEdit={isOwner(me)} />
      {isOwner(me) && <Tenants />}
    </SpaceBetween>
  );
}

function Projects({ canEdit }: { canEdit: boolean }): ReactNode {
  const query = useProjects();
  const [deleting, setDeleting] = useState<string>();
  const create = async ({ id = '', ...values }: FormValues) => {
    await api.call('create-project', { body: { id, ...toProjectBody(values) } });
    await query.refetch();
  };
  const remove = async (project: string) => {
    await api.call('delete-project', { params: { project } });
    await query.refetch();
  };
  const renderActions = ({ id }: Project) => (
    <SpaceBetween direction="horizontal" size="s">
      <EditButton
        kind="project"
        id={id}
        load={() => api.callWithEtag('get-project', { params: { project: id } })}
        save={(values, ifMatch) =>
          api.call('update-project', { params: { project: id }, body: toProjectBody(values), ifMatch })
        }
        getFields={getProjectFields}
        onSaved={query.refetch}
      />
      <Button variant="inline-link" ariaLabel={`Delete ${id}`} onClick={() => setDeleting(id)}>
        Delete
      </Button>
    </SpaceBetween>
  );
  return (
    <>
      <QueryContent query={query} label="Projects">
        {(items) => (
          <ReportTable
            title="Projects"
            description="A project owns the new incidents in its scopes. Users who are limited to it see no others."
            actions={canEdit && <CreateButton title="Create project" fields={getProjectFields()} submit={create} />}
            empty="No projects"
            items={items}
            columns={{
              Name: ({ id }) => id,
              Description: ({ description }) => description || '-',
              Scopes: ({ scopes }) => scopes.map(formatScope).join(', ') || '-',
              Connections: ({ connections }) => connections.join(', ') || '-',
              ...(canEdit && { Actions: renderActions }),
            }}
          />
        )}
      </QueryContent>
      {deleting && (
        <FormDialog
          title="Delete project"
          fields={[]}
          submit={() => remove(deleting)}
          onClose={() => setDeleting(undefined)}
        >
          <span>The incidents and documents of {deleting} are kept.</span>
        </FormDialog>
      )}
    </>
  );
}

function Tenants(): ReactNode {
  const query = useTenants();
  const [signIn, setSignIn] = useState<CreatedTenant['signIn']>();
  const create = async ({ id = '', owner = '', email, ...values }: FormValues) => {
    const body = { id, ...toTenantBody(values), owner: { id: owner, email } };
    setSignIn((await api.call('create-tenant', { body })).signIn);
    await query.refetch();
  };
  if (query.error && toApiError(query.error).status === 403) return null;
  return (
    <SpaceBetween size="m">
      {signIn && (
        <Alert type="success" header={`Send this sign-in link to ${signIn.user}. It is shown only once.`}>
          {signIn.link}
        </Alert>
      )}
      <QueryContent query={query} label="Tenants">
        {(items) => (
          <ReportTable
            title="Other tenants"
            description="A tenant is a separate organization with its own users, settings and data."
            actions={
              <CreateButton title="Create tenant" fields={[...ownerFields, ...getTenantFields()]} submit={create} />
            }
            empty="No other tenants"
            items={items}
            columns={{
              Name: ({ id }) => id,
              Clusters: ({ clusters }) => clusters.join(', ') || '-',
              Actions: ({ id }) => (
                <EditButton
                  kind="tenant"
                  id={id}
                  load={() => api.callWithEtag('get-tenant', { params: { tenant: id } })}
                  save={(values, ifMatch) =>
                    api.call('update-tenant', { params: { tenant: id }, body: toTenantBody(values), ifMatch })
                  }
                  getFields={getTenantFields}
                  onSaved={query.refetch}
                />
              ),
            }}
          />
        )}
      </QueryContent>
    </SpaceBetween>
  );
}

function CreateButton(props: { title: string; fields: Field[]; submit(values: FormValues): Promise<void> }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button onClick={() => setOpen(true)}>{props.title}</Button>
      {isOpen && <FormDialog {...props} fields={[nameField, ...props.fields]} onClose={() => setOpen(false)} />}
    </>
  );
}

interface EditButtonProps<T> {
  kind: 'project' | 'tenant';
  id: string;
  load(): Promise<HttpResult<T>>;
  save(values: FormValues, etag: string): Promise<unknown>;
  getFields(item: T): Field[];
  onSaved(): Promise<unknown>;
}

/** Loads the current version for editing, so that saving cannot overwrite someone else's change. */
function EditButton<T>({ kind, id, getFields, onSaved, ...item }: EditButtonProps<T>): ReactNode {
  const { notifyError } = useNotifications();
  const load = useMutation({
    mutationFn: item.load,
    onError: (error) => notifyError(`Failed to load the ${kind}`, error),
  });
  const save = async (values: FormValues) => {
    await item.save(values, load.data?.etag ?? '');
    await onSaved();
  };
  return (
    <>
      <Button variant="inline-link" ariaLabel={`Edit ${id}`} loading={load.isPending} onClick={() => load.mutate()}>
        Edit
      </Button>
      {load.data && (
        <FormDialog title={`Update ${id}`} fields={getFields(load.data.body)} submit={save} onClose={load.reset} />
      )}
    </>
  );
}

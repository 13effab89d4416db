import { deploymentUserId } from '../../contracts/auth/principal.ts';
import type { Client } from '../../shared/api/client.ts';
import type { ProvisioningPorts } from '../provisioning/provision.ts';
import { channelHandlers } from './channels.ts';
import { connectionHandlers } from './connections.ts';
import { evidenceSourceHandlers } from './evidence-sources.ts';
import { createInProcessClient } from './in-process.ts';
import { lifecycleHandlers } from './lifecycle.ts';
import { noteHandlers } from './notes.ts';
import { projectHandlers } from './projects.ts';
import { repositoryHandlers } from './repositories.ts';
import { runbookHandlers } from './runbooks.ts';
import { serviceHandlers } from './services.ts';
import { settingHandlers } from './settings.ts';
import { userHandlers } from './users.ts';
import { webhookHandlers } from './webhooks.ts';

/** The groups of the routes that the sections of a configuration document call. */
const groups = [
  connectionHandlers,
  projectHandlers,
  userHandlers,
  webhookHandlers,
  channelHandlers,
  evidenceSourceHandlers,
  repositoryHandlers,
  settingHandlers,
  runbookHandlers,
  serviceHandlers,
  lifecycleHandlers,
  noteHandlers,
];

/** Creates the client with which a deployment applies its configuration document. It has the rights of an owner. */
export const createDeploymentClient = (ports: ProvisioningPorts, tenant: string): Client =>
  createInProcessClient(groups, ports, { id: deploymentUserId, tenant, name: 'The deployment', roles: ['owner'] });

import { getBaseUrl } from '../../../../contracts/connectors/connection.ts';
import type { ConnectionInfo, ConnectorOptions, ConnectorRequest } from '../../../../contracts/connectors/request.ts';
import type { Proposal } from '../../../../contracts/remediation/remediation.ts';
import type { RunbookCommand } from '../../../../contracts/runbooks/definition.ts';
import { getIncidentScope } from '../../../../contracts/tenancy/project.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import { getTargetName, toServiceName } from '../../../platform/common/service-names.ts';
import type { Ports } from '../../../platform/ports/ports.ts';
import { sendInTurn } from '../../../platform/ports/probes.ts';
import { loadCommandGuard } from '../../../policy/command-guard/guard.ts';
import { defaultTimeoutSeconds } from '../compile.ts';
import { createResolver, createRunbookError, type Variables } from '../template.ts';
import { assertPermitted, renderCommand } from './render.ts';
import { maxOutputBytes } from './response.ts';

/** How a request waits for its turn. With the longest timeout, each stays within the time limit of its workflow step. */
const turns = {
  step: { purpose: 'fix', maxWaitSeconds: 15 },
  check: { purpose: 'incident', maxWaitSeconds: 90 },
} as const;
/** The other types of connection lead to the API of a cloud. */
const ownSystems: readonly ConnectionInfo['type'][] = ['ssh', 'postgres', 'mysql', 'odbc'];

/** A command of a plan, with the connection and the effect that were approved. */
export interface BoundCommand {
  definition: RunbookCommand;
  connection: ConnectionInfo;
  isReadOnly: boolean;
}

/**
 * Resolves a command and checks the final text with the current guard rules. Every runbook request is sent through this.
 *
 * @returns The redacted command and a function that sends it.
 * @throws MendgateError if the connection has changed or is another project's, a value is unsafe or the guard no longer
 * permits the command.
 */
export async function prepareCommand(
  { settings, connectors }: Pick<Ports, 'settings' | 'connectors'>,
  proposal: Proposal,
  { definition, connection, isReadOnly }: BoundCommand,
  variables: Variables,
) {
  const scope = getIncidentScope(proposal);
  if (!isJsonEqual(await connectors.describe(scope, connection.name), connection))
    throw createRunbookError(`connection ${connection.name} was changed or removed after the plan was created`);
  const commandGuard = await loadCommandGuard((await settings.read(scope.tenant, 'guard')).value);
  const { request, text, guard } = renderCommand(definition, connection.type, createResolver(variables), commandGuard);
  assertPermitted(guard, isReadOnly || connection.readOnly);
  const limits = {
    readOnly: guard.verdict === 'allow',
    timeoutSeconds: definition.timeoutSeconds ?? defaultTimeoutSeconds,
    maxOutputBytes,
  };
  // A service can have other names than its connection. Other systems get one request at a time from each connection.
  const isHttp = connection.type === 'http';
  const names = isHttp ? listHttpNames(connection, request, proposal) : [connection.address];
  const { timeoutSeconds } = limits;
  return {
    text: redactText(text),
    /** @throws PostponedError if a `check` of the fix did not get its turn. */
    send(role: keyof typeof turns, options: Pick<ConnectorOptions, 'handle' | 'onOutput'> = {}) {
      const run = () => connectors.run(scope, connection.name, request, { ...limits, ...options });
      const needsTurn = isHttp || (role === 'check' && ownSystems.includes(connection.type));
      return needsTurn ? sendInTurn(connectors, { names, timeoutSeconds, ...turns[role] }, run) : run();
    },
  };
}

function listHttpNames(connection: ConnectionInfo, request: ConnectorRequest, { plan }: Proposal): string[] {
  const url = request.type === 'http' && URL.canParse(request.url) ? request.url : getBaseUrl(connection);
  return [toServiceName(url), getTargetName(plan.target)];
}

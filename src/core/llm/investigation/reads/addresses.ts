import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { findCandidates } from '../../../diagnosis/candidates.ts';
import { checkAddress, getAddressCheckLimit } from '../../../diagnosis/collect/check-addresses.ts';
import {
  describeAddressCheck,
  formatHostPort,
  listCheckableAddresses,
} from '../../../evidence/graph/address-checks.ts';
import { createClusterState } from '../../../evidence/state/cluster-state.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { joinLines } from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { limitRecord, listFocusNamespaces, type ToolContext, type ToolResult, toNotice } from './reader.ts';

const name = 'check_address';
const AddressInput = z.strictObject({ address: z.string().max(300).describe('A listed HOST:PORT') });

const findProber = ({ cluster, settings }: ToolContext) =>
  getAddressCheckLimit(settings) > 0 ? cluster?.addressProber : undefined;

/**
 * Describes the checks that ran, and names the other addresses of some workloads.
 *
 * @param cluster - Contains only what is in scope.
 */
export function describeAddresses(
  context: ToolContext,
  cluster: ClusterState,
  workloads: readonly KubeObject[],
): ToolResult[] {
  const { addressChecks: checks = [] } = cluster;
  const others = (findProber(context) ? listCheckableAddresses(cluster, workloads) : [])
    .map(formatHostPort)
    .filter((address) => !checks.some((check) => formatHostPort(check) === address));
  const text = joinLines(checks.map(describeAddressCheck), 1500);
  return [
    ...(checks.length > 0 ? [{ type: 'cluster', from: 'address checks', text } as const] : []),
    ...(others.length > 0 ? [toNotice(`available to the ${name} tool`, joinLines(others, 500))] : []),
  ];
}

/** Creates the tool that checks an address. Its input only selects one from the configuration of the workloads around the incident. */
export function createAddressTool(context: ToolContext): AgentTool<z.infer<typeof AddressInput>> | undefined {
  const prober = findProber(context);
  if (prober === undefined) return undefined;
  const { subject, settings, now = subject.clusterState.at } = context;
  let remaining = getAddressCheckLimit(settings);
  return {
    name,
    description: `Checks DNS, TCP and TLS of a workload's external address from ${prober.origin}, not from a pod.`,
    input: AddressInput,
    async run({ address }) {
      const cluster = createClusterState(limitRecord(context));
      const workloads = listFocusNamespaces(subject).flatMap(
        (namespace) => findCandidates(cluster, namespace === undefined ? {} : { namespace }, []).candidates,
      );
      const choices = listCheckableAddresses(cluster, workloads);
      const chosen = choices.find((choice) => formatHostPort(choice) === address);
      if (chosen === undefined)
        return toNotice(name, `Only these can be checked:\n${joinLines(choices.map(formatHostPort), 2000)}`);
      if (remaining-- <= 0) return toNotice(name, 'The limit of checks has been reached.');
      const text = describeAddressCheck(await checkAddress(prober, chosen, now));
      return { type: 'cluster', from: `check of ${address}`, text };
    },
  };
}

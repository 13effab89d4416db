// Where and how Container Insights stores the logs of pods, in its classic form and with OpenTelemetry (OTel).
import * as z from 'zod';
import { tryParseJson } from '../../contracts/common/json.ts';

/**
 * Lists the log groups that can have the logs of a cluster's pods: the classic one, and that of OTel.
 *
 * @see https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/container-insights-eks-otel-logs.html
 */
export const listContainerLogGroups = (cluster: string): string[] => [
  `/aws/containerinsights/${cluster}/application`,
  `/aws/otel/containerinsights/${cluster}/application`,
];

/** Returns the cluster whose pods write to a log group, if it is one of Container Insights. */
export const findLoggingCluster = (group: string): string | undefined =>
  /^\/aws\/(?:otel\/)?containerinsights\/([\w-]+)\/application$/.exec(group)?.[1];

/** One line of a container, and the agent that stored it. */
export interface ContainerLog {
  agent: 'fluent-bit' | 'otel';
  text: string;
  namespace: string | undefined;
  pod: string | undefined;
  container: string | undefined;
}

const name = z.string().optional();
const FluentBitRecord = z.object({
  log: z.string().optional(),
  kubernetes: z.object({ namespace_name: name, pod_name: name, container_name: name }),
});
/** The user guide does not show a record. The source is the tests of aws/amazon-cloudwatch-agent-test, which read them. */
const OtelRecord = z.object({
  body: z.unknown().optional(),
  resource: z.object({
    attributes: z.object({ 'k8s.namespace.name': z.string(), 'k8s.pod.name': name, 'k8s.container.name': name }),
  }),
});

/** Parses the message of a log event. Returns undefined if it is not a record of Container Insights. */
export function parseContainerLog(message: string): ContainerLog | undefined {
  const json = tryParseJson(message);
  const classic = FluentBitRecord.safeParse(json).data;
  if (classic !== undefined) {
    const { namespace_name: namespace, pod_name: pod, container_name: container } = classic.kubernetes;
    return { agent: 'fluent-bit', text: classic.log ?? message, namespace, pod, container };
  }
  const otel = OtelRecord.safeParse(json).data;
  if (otel === undefined) return undefined;
  const { body = message, resource } = otel;
  const { 'k8s.namespace.name': namespace, 'k8s.pod.name': pod, 'k8s.container.name': container } = resource.attributes;
  return { agent: 'otel', text: typeof body === 'string' ? body : JSON.stringify(body), namespace, pod, container };
}

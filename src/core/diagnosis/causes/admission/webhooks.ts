import * as z from 'zod';
import { type AdmissionWebhook, WebhookConfiguration } from '../../../../contracts/kubernetes/cluster.ts';
import type { Kind, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import { listBlockedWrites } from '../../../evidence/cluster/admission/refused-writes.ts';
import {
  analyzeRejection,
  listRejectedWorkloads,
  toRejectionEvidence,
} from '../../../evidence/cluster/admission/rejections.ts';
import { mayBeNetworkPlugin } from '../../../evidence/cluster/nodes/node-pods.ts';
import { findControllersForKey } from '../../../evidence/cluster/scheduling/key-controllers.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import { createListParser } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { collectedNamespaces } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { named } from '../wording.ts';
import { checkBackend } from './backends.ts';

const configurationKinds = ['ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration'] as const satisfies Kind[];

/**
 * Detects pods blocked by a failed webhook call. This is the root cause only if the webhook configuration is
 * unreadable.
 */
export const webhookCallFailed = defineCause({
  id: 'workload.webhook-call-failed',
  title: 'FailedCreate: admission webhook call failed',
  summary: 'cannot create pods because a call to an admission webhook fails',
  describe: ({ webhook }) => ({
    title: named`Webhook ${webhook} fails`,
    summary: named`cannot create pods because a call to the admission webhook ${webhook} fails`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  facts: { webhook: z.string() },
  recommendations: ['webhook.set-policy'],
  detect: analyzeRejection(['webhook-unavailable'], (cluster, view, rejection) => {
    const { name = '', detail } = rejection.error;
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [toRejectionEvidence(rejection)],
      facts: { webhook: name },
      recommendations: [
        { id: 'webhook.set-policy', message: `Restore the backend of webhook ${name}: ${shortenAround(detail, 300)}` },
      ],
      causedBy: findWebhookConfigurations(cluster, name),
      groupKey: name,
    });
  }),
});

function findWebhookConfigurations(cluster: ClusterState, webhook: string): Target[] {
  return configurationKinds.flatMap((kind) => {
    const listed = cluster.list(kind, undefined);
    if (listed.is === 'unknown') return [];
    return listed.objects.flatMap(({ metadata, webhooks }) =>
      Array.isArray(webhooks) && webhooks.some((item: { name?: unknown } | null) => item?.name === webhook)
        ? [{ kind, name: metadata.name }]
        : [],
    );
  });
}

const readConfigurations = createListParser(WebhookConfiguration);

/** Lists the namespaces that serve the webhooks whose failure blocks pods in this one. */
export function listWebhookNamespaces(cluster: ClusterState, namespace: string): string[] {
  const failed = listRejectedWorkloads(cluster, namespace).flatMap(({ rejection: { error } }) =>
    error.is === 'webhook-unavailable' ? error.name : [],
  );
  if (failed.length === 0) return [];
  return configurationKinds
    .flatMap((kind) => readConfigurations(listKnown(cluster, kind, undefined)).valid)
    .flatMap(({ webhooks }) => webhooks ?? [])
    .flatMap(({ name, clientConfig }) => (failed.includes(name) && clientConfig?.service?.namespace) || []);
}

/** A webhook with `failurePolicy: Ignore` does not block requests. */
const isFailClosed = (webhook: AdmissionWebhook): boolean => webhook.failurePolicy !== 'Ignore';

/** Can occur with healthy pods, because the serving certificate and the caBundle are renewed separately. */
const tlsError = /x509: |\btls: /;

/** Finds the controllers that maintain the caBundle, based on `inject-ca-from` annotations. */
const findCaInjectors = (cluster: ClusterState, { metadata }: KubeObject): Target[] =>
  Object.keys(metadata.annotations ?? {}).flatMap((key) =>
    /\/inject-ca-from/.test(key) ? findControllersForKey(cluster, key) : [],
  );

/** Detects a fail-closed admission webhook whose backend is down or whose calls fail. */
export const webhookUnreachable = defineCause({
  id: 'webhook.unreachable',
  title: 'Unreachable admission webhook blocks API requests',
  summary: 'blocks API requests because its webhook is unreachable',
  describe: ({ webhook }) => ({
    title: named`Webhook ${webhook} is unreachable`,
    summary: named`blocks API requests because the API server cannot call ${webhook}`,
  }),
  kinds: ['ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration'],
  requiredKinds: ['Pod', 'Service', 'Event'],
  facts: { webhook: z.string() },
  recommendations: ['webhook.set-policy', 'secret.rotate'],
  detect(cluster, candidate) {
    const configuration = readConfigurations([candidate]).valid[0];
    for (const webhook of configuration?.webhooks ?? []) {
      if (!isFailClosed(webhook)) continue;
      const rejected = listRejectedWorkloads(cluster, collectedNamespaces).filter(
        ({ rejection: { error } }) => error.is === 'webhook-unavailable' && error.name === webhook.name,
      );
      const service = webhook.clientConfig?.service;
      const backend = service === undefined ? undefined : checkBackend(cluster, service);
      const blocked = listBlockedWrites(cluster, webhook.name).slice(-1);
      const errors = [...rejected.map(({ rejection }) => rejection), ...blocked];
      if (errors.length === 0 && backend?.failure === undefined) continue;
      const needed = rejected
        .map(({ view }) => view)
        .find(
          (view) =>
            backend?.failure &&
            backend.workloads.some(
              (target) => mayBeNetworkPlugin(view) || toTargetKey(target) === toObjectKey(view.object),
            ),
        );
      const endpoint =
        service === undefined
          ? (webhook.clientConfig?.url ?? 'its address')
          : `Service ${service.namespace}/${service.name}`;
      return createFinding({
        view: candidate,
        confidence: errors.length > 0 ? 'confirmed' : 'likely',
        evidence: [
          {
            from: citeObject(candidate),
            message: `webhook ${webhook.name} fails closed: ${backend?.failure ?? `its endpoint is ${endpoint}`}`,
          },
          ...rejected
            .toSorted((a, b) => Number(b.view === needed) - Number(a.view === needed))
            .slice(0, 3)
            .map(({ view, rejection: { message } }) => ({
              from: citeObject(view),
              message: `pod creation failed: ${shortenAround(message, 300)}`,
            })),
          ...blocked.map(({ plan, message }) => ({
            from: { label: `plan "${plan}"` },
            message: shortenAround(message, 400),
          })),
        ],
        facts: { webhook: webhook.name },
        recommendations: [
          ...(errors.some(({ message }) => tlsError.test(message))
            ? [
                {
                  id: 'secret.rotate',
                  message: `The serving certificate is not trusted: renew it or update the caBundle of webhook ${webhook.name}`,
                } as const,
              ]
            : []),
          {
            id: 'webhook.set-policy',
            message: needed
              ? `The backend may need the rejected pods of ${needed.name} to start. Exempt namespace ${needed.namespace} from webhook ${webhook.name}, or set failurePolicy: Ignore until the backend runs`
              : `Restore the backend at ${endpoint}; if it was uninstalled, remove webhook ${webhook.name} too`,
          },
        ],
        causedBy: [...(backend?.workloads ?? []), ...findCaInjectors(cluster, candidate)],
      });
    }
    return { is: 'healthy' };
  },
});

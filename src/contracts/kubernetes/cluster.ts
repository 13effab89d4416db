import * as z from 'zod';
import { Condition, KubeObject } from './core.ts';

/** An API group version, served by an in-cluster Service or by the API server itself. */
export const APIService = KubeObject.extend({
  spec: z
    .looseObject({
      group: z.string().optional(),
      version: z.string().optional(),
      service: z.looseObject({ namespace: z.string().optional(), name: z.string().optional() }).nullish(),
    })
    .optional(),
  status: z.looseObject({ conditions: z.array(Condition).optional() }).optional(),
});

/** A Lease, used for node heartbeats (in `kube-node-lease`) and leader election. */
export const Lease = KubeObject.extend({
  spec: z
    .looseObject({
      holderIdentity: z.string().nullish(),
      renewTime: z.string().nullish(),
    })
    .optional(),
});

const optionalString = z.string().optional();
const Taint = z.looseObject({
  key: z.string(),
  value: optionalString,
  effect: optionalString,
  timeAdded: z.string().nullish(),
});
const ResourceList = z.record(z.string(), z.union([z.number(), z.string()])).optional();

/** A core/v1 Node, with its capacity, taints and conditions. */
export const Node = KubeObject.extend({
  spec: z
    .looseObject({
      unschedulable: z.boolean().optional(),
      taints: z.array(Taint).optional(),
      providerID: optionalString,
    })
    .optional(),
  status: z
    .looseObject({
      allocatable: ResourceList,
      capacity: ResourceList,
      conditions: z.array(Condition).optional(),
      addresses: z.array(z.looseObject({ type: optionalString, address: optionalString })).optional(),
    })
    .optional(),
});
export type Node = z.infer<typeof Node>;

const QuotaValues = z.record(z.string(), z.union([z.number(), z.string()])).optional();
/** A core/v1 ResourceQuota. */
export const ResourceQuota = KubeObject.extend({
  spec: z.looseObject({ hard: QuotaValues }).optional(),
  status: z.looseObject({ hard: QuotaValues, used: QuotaValues }).optional(),
});

/** A ValidatingWebhookConfiguration or MutatingWebhookConfiguration (admissionregistration.k8s.io/v1). */
export const WebhookConfiguration = KubeObject.extend({
  webhooks: z
    .array(
      z.looseObject({
        name: z.string(),
        failurePolicy: z.string().optional(),
        clientConfig: z
          .looseObject({
            url: z.string().optional(),
            service: z.looseObject({ namespace: z.string(), name: z.string() }).optional(),
          })
          .optional(),
      }),
    )
    .optional(),
});
export type WebhookConfiguration = z.infer<typeof WebhookConfiguration>;
/** One webhook of an admission webhook configuration. */
export type AdmissionWebhook = NonNullable<WebhookConfiguration['webhooks']>[number];

import * as z from 'zod';
import { awsKinds } from '../aws/resources.ts';
import { isAwsResource, type Resource } from '../common/resource.ts';
import { nameSchema } from '../common/schema-names.ts';

const Name = z
  .string()
  .min(1)
  .max(300)
  .regex(/^[^*]*$/, 'must be one exact name, without a wildcard');

/** What a team knows about a workload, and Mendgate cannot find out. */
const Declaration = z.strictObject({
  /** Whether its previous release always works with the data that the present one has written. */
  safeToRollBack: z.boolean().optional(),
  /** The names of its temporary volumes, such as an `emptyDir`, whose files it can lose at any time. */
  disposableVolumes: z.array(Name).max(50).optional(),
});
export type Declaration = z.infer<typeof Declaration>;

const workloadArn =
  /^arn:aws[a-z-]{0,20}:(?:lambda|ecs):(?<region>[a-z\d-]{1,30}):(?<account>\d{12}):(?:function:|service\/(?<namespace>[\w-]{1,255})\/)(?<name>[\w-]{1,255})$/;

/** A second entry for a workload could contradict the first. */
const repeatedWorkload = 'must name each workload only once, so merge its entries';
const isUnique = (names: readonly string[]): boolean => new Set(names).size === names.length;

/** The workloads that are safe to roll back, and the volumes that are disposable. */
export const Declarations = z.strictObject({
  /** Workloads in Kubernetes. */
  workloads: z
    .array(
      z.strictObject({
        /** The ID of a connected cluster. */
        cluster: Name,
        /** The namespace of the workload. */
        namespace: Name,
        /** The kind of the workload. */
        kind: z.enum(['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'Job', 'Rollout']),
        /** The name of the workload. */
        name: Name,
        ...Declaration.shape,
      }),
    )
    .max(1000)
    .refine(
      (items) =>
        isUnique(items.map(({ cluster, namespace, kind, name }) => [cluster, namespace, kind, name].join('/'))),
      repeatedWorkload,
    )
    .default([]),
  /** Lambda functions and ECS services. */
  awsResources: z
    .array(
      z.strictObject({
        /** The ARN of a function, without a version or alias, or of a service, with its cluster. */
        arn: z.string().regex(workloadArn, 'must be the unqualified ARN of a Lambda function or an ECS service'),
        ...Declaration.shape,
      }),
    )
    .max(1000)
    .refine((items) => isUnique(items.map(({ arn }) => arn)), repeatedWorkload)
    .default([]),
  /** Where published Helm charts come from. A fix of their releases is then a `helm upgrade`. */
  charts: z
    .array(
      z.strictObject({
        /** The name of the chart, as in the label `helm.sh/chart`. */
        name: Name,
        /** The address of its Helm repository, or of its OCI registry without the chart's name. */
        repository: z
          .string()
          .max(500)
          .regex(
            /^(?:https?|oci):\/\/[\w.:/~-]*[\w]$/,
            'must be an https:// or oci:// address without credentials or a final slash',
          ),
      }),
    )
    .max(1000)
    .optional(),
});
export type Declarations = z.infer<typeof Declarations>;
nameSchema({ Declarations }, 'The workloads that are safe to roll back, and the volumes that are disposable.');

/** A declared workload. One in AWS has an account and a Region in place of a cluster. */
export type DeclaredWorkload = Declaration & { cluster?: string; resource: Resource };

/** Lists the declarations of both platforms. */
export const listDeclaredWorkloads = ({ workloads, awsResources }: Declarations): DeclaredWorkload[] => [
  ...workloads.map(({ kind, namespace, name, ...rest }) => ({ ...rest, resource: { kind, namespace, name } })),
  ...awsResources.map(({ arn, ...rest }) => {
    const { region, account, namespace, name = '' } = workloadArn.exec(arn)?.groups ?? {};
    const kind = namespace === undefined ? awsKinds.function : awsKinds.service;
    return { ...rest, resource: { kind, region, account, namespace, name } };
  }),
];

/** Whether a declaration is about exactly this resource. `cluster` is the one that a Kubernetes resource is in. */
export function isDeclarationOf(declared: DeclaredWorkload, cluster: string | undefined, resource: Resource): boolean {
  const isSame = (field: keyof Resource) => declared.resource[field] === resource[field];
  const isSamePlace = isAwsResource(resource) ? isSame('account') && isSame('region') : declared.cluster === cluster;
  return isSamePlace && isSame('kind') && isSame('namespace') && isSame('name');
}

/** Returns what a team has declared about a resource. */
export const findDeclaration = (
  declarations: Declarations,
  cluster: string | undefined,
  resource: Resource,
): Declaration | undefined =>
  listDeclaredWorkloads(declarations).find((declared) => isDeclarationOf(declared, cluster, resource));

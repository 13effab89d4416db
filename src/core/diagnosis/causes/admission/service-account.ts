import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import {
  analyzeRejection,
  findAdmissionRejection,
  toRejectionEvidence,
} from '../../../evidence/cluster/admission/rejections.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload, getWorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { findLineInUnhealthyPods } from '../../../evidence/logs/search.ts';
import { defineCause } from '../cause.ts';
import { askFor } from '../fix.ts';
import { findSubjectView, toSibling } from '../fixes/objects.ts';
import { listNames, onWorkload } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';

/** Detects pods that are rejected because their ServiceAccount does not exist. */
export const serviceAccountMissing = defineCause({
  id: 'workload.service-account-missing',
  title: 'FailedCreate: ServiceAccount not found',
  summary: 'cannot create pods because its ServiceAccount does not exist',
  describe: ({ account }) => ({
    title: named`ServiceAccount ${account} does not exist`,
    summary: named`cannot create pods without ServiceAccount ${account}`,
  }),
  kinds: workloadKinds,
  requiredKinds: ['Event'],
  facts: { account: z.string() },
  recommendations: ['reference.create', 'workload.roll-back'],
  // The existing accounts show whether the name is misspelled.
  followUpQueries(cluster, candidate) {
    const result = getWorkloadView(cluster, candidate);
    const isRejected = result.is === 'found' && findAdmissionRejection(cluster, result.view, ['account-missing']);
    return isRejected ? [{ verb: 'list', kind: 'ServiceAccount', namespace: candidate.metadata.namespace }] : [];
  },
  detect: analyzeRejection(['account-missing'], (_, view, rejection) => {
    const { serviceAccountName } = view.template.spec;
    const account = rejection.error.name ?? (typeof serviceAccountName === 'string' ? serviceAccountName : 'default');
    const previousAccount = view.earlier.find((revision) => revision.availability !== 'unknown')?.template.spec
      .serviceAccountName;
    const changed = typeof previousAccount === 'string' && previousAccount !== account;
    return createFinding({
      view,
      confidence: 'confirmed',
      evidence: [toRejectionEvidence(rejection)],
      facts: { account },
      recommendations: [
        ...(changed
          ? [
              {
                id: 'workload.roll-back',
                message: `Restore ServiceAccount ${previousAccount} from the previous revision`,
              } as const,
            ]
          : []),
        {
          id: 'reference.create',
          message: `Create ServiceAccount ${account} in ${view.namespace ?? 'its namespace'} with only its original roles`,
        },
      ],
    });
  }),
  producedBy: templateFields.account,
  fixes: [
    {
      action: 'workload.set-service-account',
      derive: onWorkload((context) => {
        const name = correctTypo(context.facts.account, listNames(context, 'ServiceAccount'));
        const own = listNames(context, 'ServiceAccount').filter((item) => item === context.analysis.object.name);
        if (name === undefined && own.length > 0)
          return askFor(
            {},
            {
              name: 'name',
              description: `The ServiceAccount to use instead of ${context.facts.account}`,
              suggestions: own,
            },
          );
        return name === undefined
          ? undefined
          : {
              params: { name },
              source: 'typo',
              reason: `${context.facts.account} is a misspelling of ${name}, which exists.`,
            };
      }),
    },
    {
      action: 'service-account.create',
      derive: (context) => {
        const view = findSubjectView(context);
        const name = context.facts.account;
        if (view === undefined) return undefined;
        const hasUsedIt = [...view.pods, ...view.olderPods].some(({ spec }) => spec.serviceAccountName === name);
        const hadAnother = [...view.olderPods, ...view.earlier.map(({ template }) => template)].some(
          ({ spec }) => spec.serviceAccountName !== name,
        );
        const accounts = listKnown(context.cluster, 'ServiceAccount', view.namespace).map(
          ({ metadata }) => metadata.name,
        );
        // After a change or a typo, the reference is wrong, and a new account would lack the workload's permissions.
        if (!hasUsedIt && (hadAnother || accounts.includes(view.name) || correctTypo(name, accounts) !== undefined))
          return undefined;
        return {
          target: toSibling(context.analysis, 'ServiceAccount', name),
          params: {},
          source: hasUsedIt ? 'history' : 'estimate',
          reason: hasUsedIt
            ? 'Existing pods use this account, so it was deleted.'
            : 'The evidence shows no other account for this workload.',
        };
      },
    },
  ],
});

const tokenFileMissing =
  /\/var\/run\/secrets\/kubernetes\.io\/serviceaccount\/(?<file>token|ca\.crt|namespace)\b.{0,80}(?:no such file|not found|does not exist|not exist)|(?:ENOENT|no such file|not found|FileNotFound).{0,120}\/var\/run\/secrets\/kubernetes\.io\/serviceaccount\/(?:token|ca\.crt|namespace)\b/i;

/** Detects applications that fail to read the ServiceAccount token or its related files. */
export const tokenNotMounted = defineCause({
  id: 'workload.token-not-mounted',
  title: 'ServiceAccount token is not mounted',
  summary: 'cannot call the Kubernetes API because its token is not mounted',
  explains: ['pod.file-missing'],
  kinds: workloadKinds,
  requiredKinds: ['Pod'],
  facts: { account: z.string() },
  recommendations: ['workload.set-volumes', 'workload.roll-back'],
  detect: forWorkload((cluster, view) => {
    const { automountServiceAccountToken, serviceAccountName } = view.template.spec;
    const match = findLineInUnhealthyPods(cluster, view, 'kubernetes.io/serviceaccount/', tokenFileMissing);
    if (match === undefined) return { is: 'healthy' };
    const isDisabled = automountServiceAccountToken === false;
    const account = typeof serviceAccountName === 'string' ? serviceAccountName : 'default';
    return createFinding({
      view,
      container: match.query.container,
      confidence: 'confirmed',
      evidence: [
        { from: match.from, message: match.line },
        ...(isDisabled
          ? [
              {
                from: citeObject({ ...view.object, kind: view.kind }),
                message: 'automountServiceAccountToken is false in the pod template',
              },
            ]
          : []),
      ],
      facts: { account },
      recommendations: [
        {
          id: 'workload.set-volumes',
          message: isDisabled
            ? 'Set automountServiceAccountToken to true in the template'
            : `Set automountServiceAccountToken to true in the template to override ServiceAccount ${account}`,
        },
      ],
      pods: view.problems.map(({ pod }) => pod),
    });
  }),
  producedBy: templateFields.account,
});

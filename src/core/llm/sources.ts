import * as z from 'zod';
import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import type { EvidenceLine } from '../../contracts/diagnosis/evidence.ts';
import { getAlertState, type Incident } from '../../contracts/incidents/incident.ts';
import type { Citation } from '../../contracts/knowledge/citation.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { formatWithDiff } from '../../views/diagnosis/evidence.ts';
import { formatWithResource } from '../../views/diagnosis/observation.ts';
import { describeAlert } from '../../views/incidents/alert-description.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { formatPassage } from '../../views/knowledge/passage.ts';
import { mayQuoteLogs } from '../knowledge/log-documents.ts';
import { maskText } from '../platform/common/masking.ts';
import { redactJson, redactText } from '../platform/common/redaction.ts';
import { formatNote } from './investigation/team.ts';
import { describeOutputs, describePlans } from './plan-history.ts';
import { buildIdSchema } from './structured-output.ts';
import { omitLogEvidence, omitLogQuotes } from './without-logs.ts';

/** Limits each kind of record, so that a prompt does not grow with the incident. */
const maxRecords = 5;
const maxEvidenceLines = 4;
const maxSourceLength = 1500;

type Source = Omit<EvidenceLine, 'id'>;

/** Builds the schema of a citation list. It names the valid IDs, so that a provider can constrain the reply to them. */
export function buildSourceIdsSchema(sources: readonly EvidenceLine[]) {
  const ids = sources.map(({ id }) => id);
  return z.array(buildIdSchema(ids, 'source')).min(1).max(10);
}

/**
 * Lists the redacted texts that a model is shown and can cite. Records are labeled `S1`, `S2` and so on, and passages
 * keep their labels.
 *
 * @param findings - The findings that are relevant to the alert.
 * @param sendLogs - The value of the setting `llm.sendLogs`.
 */
export function listSources(
  details: IncidentDetails,
  findings: readonly Finding[],
  citations: readonly Citation[],
  sendLogs: boolean,
): EvidenceLine[] {
  const diagnosis =
    details.incident.diagnosis && (sendLogs ? details.incident.diagnosis : omitLogQuotes(details.incident.diagnosis));
  const records: Source[] = [
    describeIncident(details.incident, sendLogs),
    ...details.alerts.slice(0, maxRecords).map(({ alert, ...record }) => ({
      from: `alert ${alert.title} (${getAlertState(record)})`,
      message: `${describeAlert(alert) ?? ''}\n${JSON.stringify(redactJson(alert.labels))}`.trim(),
    })),
    ...(sendLogs ? findings : findings.map(omitLogEvidence))
      .slice(0, maxRecords)
      .flatMap(({ origin, object, cause, evidence }) => [
        {
          from: `${origin === 'llm' ? 'LLM' : 'rule-based'} finding on ${object.kind}/${object.name}`,
          message: cause.title,
        },
        ...evidence
          .slice(0, maxEvidenceLines)
          .map((line) => ({ from: line.from, message: formatWithDiff(line).join('\n') })),
      ]),
    ...(diagnosis?.observations ?? []).map((item) => ({ from: item.from, message: formatWithResource(item) })),
    ...(diagnosis?.evidenceGaps ?? [])
      .slice(0, maxRecords)
      .flatMap((gap) => [
        { from: `evidence gap: ${gap.source}`, message: gap.reason },
        ...(gap.observations ?? []).slice(0, maxEvidenceLines),
      ]),
    ...describeRemediations(details, sendLogs),
    ...(details.overview.notes ?? [])
      .slice(0, maxRecords)
      .map((note) => ({ from: "the team's note on a service", message: formatNote(note) })),
    ...(details.incident.comments?.latest ?? [])
      .slice(-maxRecords)
      .map(({ at, text }) => ({ from: "a user's comment", message: `${at}: ${maskText(text)}` })),
  ];
  return labelSources(records, citations, sendLogs);
}

/** Like {@link listSources}, for a model that has the other records: it lists only the incident's status and the passages. */
export const listStatusSources = (
  incident: Incident,
  citations: readonly Citation[],
  sendLogs: boolean,
): EvidenceLine[] => labelSources([describeIncident(incident, sendLogs)], citations, sendLogs);

function describeIncident(incident: Incident, sendLogs: boolean): Source {
  const { title, cluster, namespace, workload, openedAt, status } = incident;
  const location = [cluster, namespace, workload].filter(Boolean).join('/');
  // The reason for a status can quote a log.
  const reason = sendLogs ? describeReasons(incident) : 'details withheld';
  return { from: 'incident', message: `${title} in ${location}, opened ${openedAt}, now ${status}: ${reason}` };
}

function labelSources(records: readonly Source[], citations: readonly Citation[], sendLogs: boolean): EvidenceLine[] {
  return [
    ...records.map((record, index) => ({ ...record, id: `S${index + 1}` })),
    ...citations
      .filter((citation) => sendLogs || !mayQuoteLogs(citation))
      .map((citation) => ({
        id: citation.id,
        from: `${citation.document.type}: ${citation.document.title}`,
        message: formatPassage(citation, maxSourceLength),
      })),
  ].map(({ id, from, message }) => ({
    id,
    from: redactText(from),
    message: shortenAround(redactText(message), maxSourceLength),
  }));
}

function describeRemediations(details: IncidentDetails, sendLogs: boolean): Source[] {
  const { decisions, reasoning } = details;
  const plans = [...describePlans(details, sendLogs), ...describeOutputs(details, sendLogs, maxSourceLength)].map(
    ({ from, text }) => ({ from, message: text }),
  );
  const reviews = decisions.map(({ verdict, at, reason = '' }) => ({
    from: 'decision',
    message: `${verdict} at ${at}. ${reason}`.trim(),
  }));
  const history = (reasoning?.solutions ?? []).map(({ cause, action, successes, uses }) => ({
    from: 'earlier incidents',
    message: `${action} fixed ${cause} in ${successes} of ${uses} uses`,
  }));
  return [...plans, ...reviews.slice(0, maxRecords), ...history.slice(0, maxRecords)];
}

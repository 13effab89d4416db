import * as z from 'zod';
import { Alert, AlertSource, Severity } from '../alerts/alert.ts';
import { Webhook } from '../alerts/webhook.ts';
import {
  AlternativeRequest,
  AlternativeResponse,
  AnswerRequest,
  AnswerResponse,
  ApprovalDetails,
  ApprovalList,
  ApprovalRequired,
  ApprovalSummary,
  BatchDecisionRequest,
  BatchDecisionResponse,
  DecisionRequest,
  DecisionResponse,
} from '../api/approvals.ts';
import {
  CreateTokenRequest,
  CreateTokenResponse,
  RevokeTokenResponse,
  SignInRequest,
  SignInResponse,
  SignOutResponse,
  TokenList,
  TokenView,
  WebSocketTicket,
} from '../api/auth.ts';
import { PodSummary, ReportList, ReportSummary } from '../api/diagnoses.ts';
import {
  AlertView,
  ApprovalRequestView,
  AuditLogPage,
  CreateIncidentRequest,
  CreateIncidentResponse,
  IncidentDetails,
  IncidentList,
} from '../api/incidents.ts';
import {
  AddDocumentRequest,
  ChunkList,
  CreateKnowledgeJobRequest,
  DocumentList,
  KnowledgeJobList,
  UploadedPart,
} from '../api/knowledge.ts';
import { OpenLinkRequest, OpenLinkResponse } from '../api/links.ts';
import { LlmCallList, LlmUsageReport } from '../api/llm.ts';
import {
  KillSwitchRequest,
  KillSwitchState,
  Setting,
  SettingDocument,
  UpdateSettingResponse,
} from '../api/settings.ts';
import { Liveness, OpenApi, Readiness, SignInMethod, SiteConfig } from '../api/system.ts';
import {
  CreateUserRequest,
  CreateUserResponse,
  CurrentUser,
  SignInLink,
  UpdateUserRequest,
  UserList,
  UserView,
} from '../api/users.ts';
import {
  CreateWebhookRequest,
  DeadLetterDetails,
  DeadLetterList,
  DeliveryResponse,
  ReplayResponse,
  WebhookCredentials,
  WebhookList,
  WebhookView,
} from '../api/webhooks.ts';
import { Role } from '../auth/user.ts';
import { Problem } from '../common/errors.ts';
import { Json, PatchOp } from '../common/json.ts';
import { Instant } from '../common/time.ts';
import { EmailTemplates } from '../config/email-templates.ts';
import {
  DiagnosisSettings,
  Guardrails,
  RecoverySettings,
  SettingName,
  TriageSettings,
  WorkflowSettings,
} from '../config/settings.ts';
import {
  AnalysisResult,
  Diagnosis,
  EvidenceGap,
  Finding,
  MeasuredPrecision,
  SuggestedAction,
} from '../diagnosis/diagnosis.ts';
import { EvidenceLine } from '../diagnosis/evidence.ts';
import { DiagnosisRequest, Report } from '../diagnosis/report.ts';
import { Actor, AuditEntry, EventName } from '../incidents/audit-log.ts';
import { EvidenceRecord, FindingRecord, Incident, IncidentStatus, Triage } from '../incidents/incident.ts';
import { Citation } from '../knowledge/citation.ts';
import { KnowledgeDocument } from '../knowledge/document.ts';
import { KnowledgeGraph } from '../knowledge/graph.ts';
import { EmbeddingStatus, KnowledgeJob } from '../knowledge/ingestion.ts';
import { SearchRequest, SearchResult } from '../knowledge/search.ts';
import { ObjectRef } from '../kubernetes/core.ts';
import { CitedText, Question, QuestionList, QuestionRequest, Reasoning } from '../llm/reasoning.ts';
import {
  ActionCall,
  BlastRadius,
  DryRunResult,
  FieldChange,
  Operation,
  Plan,
  Precondition,
  Risk,
  Target,
} from '../remediation/plan.ts';
import { BandFlags, Policy, PolicyCondition, PolicyDecision, SettingRef } from '../remediation/policy.ts';
import {
  Alternative,
  ApprovalStatus,
  Decision,
  OperationRecord,
  Proposal,
  Remediation,
  RemediationOutcome,
} from '../remediation/remediation.ts';
import { DeadLetter } from '../store/items.ts';

/** The named schemas of the OpenAPI document, with descriptions. All other schemas are inlined. */
export const namedSchemas: Readonly<Record<string, readonly [z.ZodType, string]>> = {
  ActionCall: [ActionCall, 'An action from the catalog and its parameters.'],
  Actor: [Actor, 'The system step, user or webhook that caused an event.'],
  AddDocumentRequest: [AddDocumentRequest, 'A text document to ingest.'],
  Alert: [Alert, 'A normalized alert. Fields that the source did not provide are omitted.'],
  AlertSource: [AlertSource, 'A supported alert source.'],
  AlertView: [AlertView, 'An alert and the number of times it was received.'],
  Alternative: [Alternative, 'Another fix for the same finding.'],
  AlternativeRequest: [AlternativeRequest, 'A request to plan an alternative fix.'],
  AlternativeResponse: [AlternativeResponse, 'The selected alternative, which gets a new approval request.'],
  AnalysisResult: [AnalysisResult, 'The result of an analyzer for an unhealthy object.'],
  AnswerRequest: [AnswerRequest, 'An answer to a question about a plan.'],
  AnswerResponse: [AnswerResponse, 'The state of an approval request after its question was answered.'],
  ApprovalDetails: [ApprovalDetails, 'An approval request with its plan, dry run result and policy decision.'],
  ApprovalList: [ApprovalList, 'All pending approval requests, highest risk first.'],
  ApprovalRequestView: [ApprovalRequestView, 'An open or closed approval request.'],
  ApprovalRequired: [ApprovalRequired, 'The error returned when a plan still needs approval.'],
  ApprovalStatus: [ApprovalStatus, 'The status of an approval request.'],
  ApprovalSummary: [ApprovalSummary, 'The approval status of an incident.'],
  AuditEntry: [AuditEntry, 'An audit log entry. Its hash covers its content and the previous hash.'],
  AuditLogPage: [AuditLogPage, 'A page of audit log entries, oldest first.'],
  BandFlags: [BandFlags, 'The behavior of a policy band.'],
  BatchDecisionRequest: [BatchDecisionRequest, 'One decision for several plans, each identified by its hash.'],
  BatchDecisionResponse: [BatchDecisionResponse, 'The approval requests that a batch decided or skipped.'],
  BlastRadius: [BlastRadius, 'The workloads, replicas and services that a plan affects.'],
  ChunkList: [ChunkList, 'A page of the chunks of a document.'],
  Citation: [Citation, 'A passage retrieved from the knowledge base.'],
  CitedText: [CitedText, 'Text written by an LLM, with its sources.'],
  CreateIncidentRequest: [CreateIncidentRequest, 'An alert to investigate.'],
  CreateIncidentResponse: [CreateIncidentResponse, 'The incident that the alert opened or joined.'],
  CreateKnowledgeJobRequest: [CreateKnowledgeJobRequest, 'The uploaded files to ingest.'],
  CreateTokenRequest: [CreateTokenRequest, 'A request to create an API token.'],
  CreateTokenResponse: [CreateTokenResponse, 'A new API token, which is returned only once.'],
  CreateUserRequest: [CreateUserRequest, 'A request to create a user.'],
  CreateUserResponse: [CreateUserResponse, 'The new user, with a sign-in link if the server uses them.'],
  CreateWebhookRequest: [CreateWebhookRequest, 'A request to create a webhook.'],
  CurrentUser: [CurrentUser, 'The signed-in user.'],
  DeadLetter: [DeadLetter, 'A webhook delivery that could not be parsed.'],
  DeadLetterDetails: [DeadLetterDetails, 'A dead letter with its payload as text.'],
  DeadLetterList: [DeadLetterList, 'A page of dead letters, newest first.'],
  Decision: [Decision, 'A decision by one user on an approval request.'],
  DecisionRequest: [DecisionRequest, 'An approval, rejection or question for the plan with the given hash.'],
  DecisionResponse: [DecisionResponse, 'The state of an approval request after a decision.'],
  DeliveryResponse: [DeliveryResponse, 'A queued webhook delivery.'],
  Diagnosis: [Diagnosis, 'The findings and evidence gaps of a diagnosis.'],
  DiagnosisRequest: [DiagnosisRequest, 'The cluster, namespace or object to diagnose.'],
  DiagnosisSettings: [DiagnosisSettings, 'Limits for evidence collection.'],
  DocumentList: [DocumentList, 'A page of documents.'],
  DryRunResult: [DryRunResult, 'The result of dry-running a plan and its rollback.'],
  EmailTemplates: [EmailTemplates, 'Email templates with variables in braces.'],
  EmbeddingStatus: [EmbeddingStatus, 'The progress of computing missing vectors.'],
  EventName: [EventName, 'The name of an audit log event.'],
  EvidenceGap: [EvidenceGap, 'Evidence that could not be collected, and the reason.'],
  EvidenceLine: [EvidenceLine, 'An observation and its source.'],
  EvidenceRecord: [EvidenceRecord, 'The source, time and content hash of collected evidence.'],
  FieldChange: [FieldChange, 'The old and new value of a field. An omitted value means that the field does not exist.'],
  Finding: [Finding, 'A cause, the object to change and the affected workloads.'],
  FindingRecord: [FindingRecord, 'A stored finding and its analysis.'],
  Guardrails: [Guardrails, 'Limits on what an action may change.'],
  Incident: [Incident, 'The main record of an incident.'],
  IncidentDetails: [IncidentDetails, 'An incident with all related records.'],
  IncidentList: [IncidentList, 'A page of incidents, newest first.'],
  IncidentStatus: [IncidentStatus, 'The lifecycle status of an incident.'],
  Instant: [Instant, 'A UTC timestamp with millisecond precision.'],
  Json: [Json, 'Any JSON value.'],
  KillSwitchRequest: [KillSwitchRequest, 'The desired state of the kill switch.'],
  KillSwitchState: [KillSwitchState, 'The state of the kill switch and its last change.'],
  KnowledgeDocument: [KnowledgeDocument, 'A document in the knowledge base.'],
  KnowledgeGraph: [KnowledgeGraph, 'The applied fixes of each cause, with their outcomes.'],
  KnowledgeJob: [KnowledgeJob, 'The progress of an ingestion job and its result for each file.'],
  KnowledgeJobList: [KnowledgeJobList, 'A page of ingestion jobs, newest first.'],
  LlmCallList: [LlmCallList, 'A page of the LLM calls of an incident, with its usage.'],
  LlmUsageReport: [LlmUsageReport, 'LLM usage by day and by incident.'],
  Liveness: [Liveness, 'The result of a liveness check.'],
  MeasuredPrecision: [MeasuredPrecision, 'The precision of a cause on the benchmark incidents.'],
  ObjectRef: [ObjectRef, 'A reference to a Kubernetes object.'],
  OpenApi: [OpenApi, 'This document.'],
  OpenLinkRequest: [OpenLinkRequest, 'The token from the URL fragment of an approval link.'],
  OpenLinkResponse: [OpenLinkResponse, 'The plan and status of the approval request for an email link.'],
  Operation: [Operation, 'A conditional patch and its inverse. Secret values are redacted.'],
  OperationRecord: [OperationRecord, 'The result of an operation.'],
  PatchOp: [PatchOp, 'One operation of a JSON Patch (RFC 6902).'],
  Plan: [Plan, 'A remediation plan: cause, evidence, changes and rollback.'],
  PodSummary: [PodSummary, 'The current status of a pod.'],
  Policy: [Policy, 'The policy bands and the conditions that select them.'],
  PolicyCondition: [PolicyCondition, 'Selects a band for plans that match all of its criteria.'],
  PolicyDecision: [PolicyDecision, 'The result of evaluating the policy, and the policy version used.'],
  Precondition: [Precondition, 'A finding that is revalidated before a plan is executed.'],
  Problem: [Problem, 'An error (RFC 9457). `title` is the error code and `hint` suggests what to do.'],
  Proposal: [Proposal, 'One attempt to fix a finding.'],
  Question: [Question, 'A follow-up question and its answer.'],
  QuestionList: [QuestionList, 'The questions about an incident, oldest first.'],
  QuestionRequest: [QuestionRequest, 'A follow-up question about an incident.'],
  Readiness: [Readiness, 'The status of each dependency.'],
  Reasoning: [Reasoning, 'What the knowledge base and the LLM added to an incident.'],
  RecoverySettings: [RecoverySettings, 'Settings for verifying recovery.'],
  Remediation: [Remediation, 'The progress of fixing one finding.'],
  RemediationOutcome: [RemediationOutcome, 'The result of a remediation.'],
  ReplayResponse: [ReplayResponse, 'The delivery created by replaying a dead letter.'],
  Report: [Report, 'A stored on-demand diagnosis.'],
  ReportList: [ReportList, 'A page of diagnoses, newest first.'],
  ReportSummary: [ReportSummary, 'A summary of a stored diagnosis.'],
  RevokeTokenResponse: [RevokeTokenResponse, 'A revoked token or session.'],
  Risk: [Risk, 'The risk level of an action.'],
  Role: [Role, 'A user role.'],
  SearchRequest: [SearchRequest, 'A query of the knowledge base.'],
  SearchResult: [SearchResult, 'The relevant chunks, best match first.'],
  Setting: [Setting, 'The effective value and version of a setting.'],
  SettingDocument: [SettingDocument, 'The complete document of the setting named in the path.'],
  SettingName: [SettingName, 'The name of a setting.'],
  SettingRef: [SettingRef, 'The version of a setting that a decision used.'],
  Severity: [Severity, 'The severity of an alert or incident.'],
  SignInLink: [SignInLink, 'A single-use sign-in link, which is returned only once.'],
  SignInMethod: [SignInMethod, 'How users sign in.'],
  SignInRequest: [SignInRequest, 'The code of a sign-in link.'],
  SignInResponse: [SignInResponse, 'The signed-in user. The session is set as a cookie.'],
  SignOutResponse: [SignOutResponse, 'Whether a session was ended.'],
  SiteConfig: [SiteConfig, 'The public configuration of the console.'],
  SuggestedAction: [SuggestedAction, 'A suggested fix, either executable after approval or manual.'],
  Target: [Target, 'The object to change, such as the workload that owns a failing pod.'],
  TokenList: [TokenList, 'A page of tokens and sessions.'],
  TokenView: [TokenView, 'The metadata of a token or session.'],
  Triage: [Triage, 'The severity and category of an incident, and whether it is actionable.'],
  TriageSettings: [TriageSettings, 'Keywords and length limits for triage.'],
  UpdateSettingResponse: [UpdateSettingResponse, 'The version created by an update.'],
  UpdateUserRequest: [UpdateUserRequest, 'A partial update of a user.'],
  UploadedPart: [UploadedPart, 'A stored part of a file.'],
  UserList: [UserList, 'A page of users.'],
  UserView: [UserView, 'A user, with the version to send in `If-Match`.'],
  WebhookCredentials: [WebhookCredentials, 'A webhook and its new secret, which is returned only once.'],
  WebhookList: [WebhookList, 'A page of webhooks.'],
  WebhookView: [WebhookView, 'A webhook, without its secret.'],
  WebSocketTicket: [WebSocketTicket, 'A single-use WebSocket ticket, valid for one minute.'],
  WorkflowSettings: [WorkflowSettings, 'Workflow timeouts, limits and maintenance windows.'],
};

const id = z.string().min(1);

/** The schema and description of each path parameter in the route table. */
export const pathParameters: Readonly<Record<string, { readonly schema: z.ZodType; readonly description: string }>> = {
  source: { schema: AlertSource, description: 'The alert source' },
  webhook: { schema: Webhook.shape.id, description: 'The webhook ID' },
  incident: { schema: id, description: 'The incident ID' },
  alert: { schema: id, description: 'The alert ID within the incident' },
  approvalRequest: { schema: id, description: 'The approval request name: INCIDENT.APPROVAL' },
  proposal: { schema: id, description: 'The proposal name: INCIDENT.PROPOSAL' },
  name: { schema: SettingName, description: 'The setting name' },
  diagnosis: { schema: id, description: 'The diagnosis ID' },
  cluster: { schema: id, description: 'The cluster ID, as configured on a webhook' },
  namespace: { schema: id, description: 'The Kubernetes namespace' },
  pod: { schema: id, description: 'The pod name' },
  deadLetter: { schema: id, description: 'The dead letter ID' },
  document: { schema: id, description: 'The document ID' },
  job: { schema: id, description: 'The ingestion job ID' },
  user: { schema: id, description: 'The user ID' },
  token: { schema: id, description: 'The token or session ID' },
};

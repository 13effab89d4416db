import { toMendgateError } from '../../../contracts/common/errors.ts';
import { maskPersonalData, maskText } from '../../platform/common/masking.ts';
import { createAddressTool } from './reads/addresses.ts';
import { createAwsLogsTool } from './reads/aws/logs.ts';
import { createAwsMetricsTool } from './reads/aws/metrics.ts';
import { createAwsDescribeTool, createAwsFindTool } from './reads/aws/resources.ts';
import { createChangesTool } from './reads/changes.ts';
import { createCodeTool } from './reads/code.ts';
import { createDatabaseTool } from './reads/databases.ts';
import { createKnowledgeTool } from './reads/knowledge.ts';
import { createLogsTool } from './reads/logs.ts';
import { createEventsTool, createObjectsTool } from './reads/objects.ts';
import { createScopedReader, type ToolContext, toGap } from './reads/reader.ts';
import { createMetricsTool } from './reads/signals.ts';
import { createStoredLogsTool } from './reads/sources/logs.ts';
import { createMcpTool } from './reads/sources/mcp.ts';
import { createMetricQueryTool } from './reads/sources/metrics.ts';
import type { AgentTool } from './tool.ts';

export type { ToolContext } from './reads/reader.ts';

/** Creates the read-only tools for an incident's cluster or AWS resources, its evidence sources and the knowledge base. */
export function createReadTools(context: ToolContext): AgentTool[] {
  const reader = createScopedReader(context);
  const clusterTools = [createObjectsTool, createEventsTool, createLogsTool, createMetricsTool, createChangesTool];
  const { aws, subject } = context;
  const tools: AgentTool[] = [
    ...(context.cluster ? clusterTools.map((create) => create(reader)) : []),
    ...(aws || subject.clusterState.aws?.resources.length ? [createAwsDescribeTool(context)] : []),
    ...(aws ? [createAwsFindTool(aws), createAwsMetricsTool(aws, context), createAwsLogsTool(aws, context)] : []),
    ...[createAddressTool, createMetricQueryTool, createStoredLogsTool, createMcpTool, createCodeTool].flatMap(
      (create) => create(context) ?? [],
    ),
    ...[createDatabaseTool(reader) ?? []].flat(),
    createKnowledgeTool(context),
  ];
  return tools.map((tool) => ({
    ...tool,
    async run(input) {
      try {
        const result = await tool.run(input);
        return { ...result, text: maskPersonalData(result.text) };
      } catch (error) {
        return toGap(tool.name, maskText(toMendgateError(error).message));
      }
    },
  }));
}

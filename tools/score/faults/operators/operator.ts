import type { Application } from '../applications/application.ts';
import type { Case } from '../case.ts';
import type { Change } from '../change.ts';
import type { Random } from '../random.ts';

/** The parts of an OpenAPI schema that describe which values a field accepts. */
export interface Schema {
  type?: string;
  enum?: string[];
  $ref?: string;
  allOf?: Schema[];
  items?: Schema;
  properties?: Record<string, Schema>;
  additionalProperties?: Schema;
  required?: string[];
}

/** What an operator chooses from. */
export interface OperatorInput {
  application: Application;
  random: Random;
  /** The API server's schemas, by names such as `io.k8s.api.core.v1.PodSpec`. */
  schemas: Record<string, Schema>;
}

/** Draws a possible fault, or returns undefined if the application has nothing that it applies to. */
export type Operator = (input: OperatorInput) => Change | undefined;

/** Draws what defines a case, or returns undefined if the draw does not apply. The generator fills in the rest. */
export type CaseOperator = (application: Application, random: Random) => Partial<Case> | undefined;

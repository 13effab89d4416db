const profileArn =
  /^(?:(?<model>[\w.:-]+)@)?(?<arn>arn:aws[a-z-]*:bedrock:(?<region>[a-z\d-]+):\d{12}:(?<application>application-)?inference-profile\/(?<id>[\w.:-]+))$/;

/** A Bedrock inference profile that is named by its ARN. */
export interface InferenceProfile {
  arn: string;
  region: string;
  /** The ID of the model or system-defined profile that serves it. Undefined if the name does not say. */
  model: string | undefined;
}

/**
 * Reads a model name that has the ARN of an inference profile, and returns undefined for any other. The ARN of an
 * application profile does not name its model, on which prices, request options and IAM resources depend. It is
 * therefore written as `MODEL@ARN`, where `MODEL` is the ID that the profile was copied from.
 */
export function parseInferenceProfile(name: string): InferenceProfile | undefined {
  const { model, arn, region, application, id } = profileArn.exec(name)?.groups ?? {};
  if (arn === undefined || region === undefined) return undefined;
  return { arn, region, model: application ? model : id };
}

/** Splits a list of models, which is written with commas. Each model stands in for the ones before it. */
export const parseModelList = (list: string): string[] => list.split(',').flatMap((name) => name.trim() || []);

/** Returns the ID of the foundation model that a model ID or an inference profile leads to. */
export function getFoundationModel(name: string): string {
  const id = parseInferenceProfile(name)?.model ?? name;
  return /^(?:global|apac|us-gov|[a-z]{2})\.(.+\..+)$/.exec(id)?.[1] ?? id;
}

/** Stands beside a model's prose wherever it is shown, because Mendgate checks only the code and the names in it. */
export const opinionLabel = "LLM's opinion";

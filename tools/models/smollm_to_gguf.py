"""Usage: python smollm_to_gguf.py MODEL_NAME WORK_DIR OUT.gguf

Downloads a SmolLM2 checkpoint from Hugging Face and converts it to GGUF. llama.cpp's own converter needs PyTorch and is
not part of its conda package.
"""

import json
import sys
from pathlib import Path

import gguf
import numpy as np
from huggingface_hub import hf_hub_download

source = Path(sys.argv[2])
for file in ("config.json", "tokenizer.json", "tokenizer_config.json", "model.safetensors"):
    hf_hub_download(sys.argv[1], file, local_dir=source)
config = json.loads((source / "config.json").read_text())
tokenizer = json.loads((source / "tokenizer.json").read_text(encoding="utf-8"))
heads = {"q_proj": config["num_attention_heads"], "k_proj": config["num_key_value_heads"]}

out = gguf.GGUFWriter(sys.argv[3], "llama")
out.add_name(source.name)
out.add_block_count(config["num_hidden_layers"])
out.add_context_length(config["max_position_embeddings"])
out.add_embedding_length(config["hidden_size"])
out.add_feed_forward_length(config["intermediate_size"])
out.add_head_count(heads["q_proj"])
out.add_head_count_kv(heads["k_proj"])
out.add_rope_freq_base(config["rope_theta"])
out.add_layer_norm_rms_eps(config["rms_norm_eps"])

vocabulary = tokenizer["model"]["vocab"]
special = {t["content"] for t in tokenizer["added_tokens"] if t["special"]}
tokens = sorted(vocabulary, key=vocabulary.get)
out.add_tokenizer_model("gpt2")
out.add_tokenizer_pre("smollm")
out.add_token_list(tokens)
out.add_token_types([gguf.TokenType.CONTROL if t in special else gguf.TokenType.NORMAL for t in tokens])
gguf.SpecialVocab(source, load_merges=True).add_to_gguf(out)

raw = np.memmap(source / "model.safetensors", mode="r")
start = 8 + int.from_bytes(raw[:8].tobytes(), "little")
index = json.loads(raw[8:start].tobytes())
index.pop("__metadata__", None)
names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA, config["num_hidden_layers"])
for name, entry in index.items():
    assert entry["dtype"] == "BF16", name
    begin, end = entry["data_offsets"]
    weights = raw[start + begin : start + end].view(np.uint16).reshape(entry["shape"])
    if count := heads.get(name.split(".")[-2]):
        # Rotary embeddings pair the two halves of a head in the checkpoint, but adjacent rows in llama.cpp.
        weights = weights.reshape(count, 2, -1, weights.shape[1]).swapaxes(1, 2).reshape(weights.shape)
    target = names.get_name(name, try_suffixes=(".weight",))
    if weights.ndim == 1:
        out.add_tensor(target, (weights.astype(np.uint32) << 16).view(np.float32))
    else:
        out.add_tensor(target, weights, raw_dtype=gguf.GGMLQuantizationType.BF16)
out.write_header_to_file()
out.write_kv_data_to_file()
out.write_tensors_to_file()
out.close()

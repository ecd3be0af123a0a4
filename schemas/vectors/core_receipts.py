"""Vectors for receipts: COSE Receipts (RFC 9942) and the transparent statements that carry them."""

from core_statements import AUTHOR, CALL, Signer, array, refused, sig_structure, statement
from generate_log_state import cbor, consistency_proof, inclusion_path, mth, sha256

GENESIS = sha256(b"genesis")
EPOCH = 2
ORIGIN = f"precinto/{GENESIS.hex()}/{EPOCH}"
NODES = [Signer(3), Signer(4)]
STATEMENT = statement(cbor(CALL))
LOG = [b"leaf %d" % n for n in range(5)] + [STATEMENT] + [b"leaf %d" % n for n in range(6, 13)]
INDEX = LOG.index(STATEMENT)
INCLUSION = b"\x20"  # -1
CONSISTENCY = b"\x21"  # -2


def pairs(*encoded):
    """A CBOR map of keys and values that are already encoded."""
    return bytes([0xA0 + len(encoded) // 2]) + b"".join(encoded)


def protected(node, size, issuer=ORIGIN, structure=1):
    claims = pairs(cbor(1), cbor(issuer), cbor(2), cbor(str(size)))
    return pairs(cbor(1), b"\x27", cbor(4), cbor(node.key_id), cbor(15), claims, cbor(395), cbor(structure))


def receipt(root, header, kind, *proofs, node=NODES[0], payload=b"\xf6", signature=None):
    signature = signature or node.sign(sig_structure(header, root))
    unprotected = pairs(cbor(396), pairs(kind, cbor([cbor(proof) for proof in proofs])))
    return b"\xd2" + array(cbor(header), unprotected, payload, cbor(signature))


def of_inclusion(size, node=NODES[0], **changes):
    proof = [size, INDEX, inclusion_path(INDEX, LOG[:size])]
    return receipt(mth(LOG[:size]), protected(node, size), INCLUSION, proof, node=node, **changes)


def of_consistency(old, size):
    proof = [old, size, consistency_proof(old, LOG[:size])]
    return receipt(mth(LOG[:size]), protected(NODES[0], size), CONSISTENCY, proof)


def transparent(*receipts, statement=STATEMENT):
    """A statement whose empty unprotected header is replaced by one with receipts."""
    payload = cbor(CALL)
    end = cbor(payload) + statement[-66:]
    assert statement.endswith(b"\xa0" + end)
    return statement[:-len(end) - 1] + pairs(cbor(394), cbor(list(receipts))) + end


def refused_receipts():
    size = 8
    root = mth(LOG[:8])
    proof = [size, INDEX, inclusion_path(INDEX, LOG[:size])]
    header = protected(NODES[0], size)
    good = of_inclusion(size)
    return refused(
        ("nothing", b""),
        ("cut by a byte", good[:-1]),
        ("byte after the receipt", good + b"\0"),
        ("no tag", good[1:]),
        ("payload attached", of_inclusion(size, payload=cbor(root))),
        ("two proofs", receipt(root, header, INCLUSION, proof, proof)),
        ("no proof", receipt(root, header, INCLUSION)),
        ("proof of an unknown kind", receipt(root, header, b"\x22", proof)),
        ("another size in the proof than in the header", receipt(root, header, INCLUSION, [7, *proof[1:]])),
        ("another verifiable data structure", receipt(root, protected(NODES[0], size, structure=2), INCLUSION, proof)),
        ("issuer that is no log of a channel",
         receipt(root, protected(NODES[0], size, issuer="example.com/log"), INCLUSION, proof)),
        ("size with a leading zero", receipt(root, protected(NODES[0], "08"), INCLUSION, proof)),
        ("size with a sign", receipt(root, protected(NODES[0], "+8"), INCLUSION, proof)),
        ("hash of 31 bytes", receipt(root, header, INCLUSION, [size, INDEX, [bytes(31)]])),
    )


def unproven():
    """Returns well-formed receipts that prove nothing about the statement."""
    size = 8
    header = protected(NODES[0], 8)
    path = inclusion_path(INDEX, LOG[:size])

    def claims(index, path, root=mth(LOG[:size]), **changes):
        return receipt(root, header, INCLUSION, [size, index, path], **changes)

    return refused(
        ("signed by another node", claims(INDEX, path, node=NODES[1])),
        ("signature over another log", claims(INDEX, path, root=mth(LOG[1:9]))),
        ("of another leaf", claims(INDEX + 1, path)),
        ("index beyond the log", claims(size, path)),
        ("path too short", claims(INDEX, path[:-1])),
        ("path too long", claims(INDEX, [*path, bytes(32)])),
        ("signature of an attached payload",
         claims(INDEX, path, signature=NODES[0].sign(sig_structure(header, cbor(mth(LOG[:size])))))),
        ("of consistency", of_consistency(5, size)),
    )


def receipt_vectors():
    both = [of_inclusion(8), of_inclusion(13, node=NODES[1])]
    return {
        "genesis": GENESIS.hex(), "epoch": EPOCH, "seeds": [node.seed.hex() for node in NODES],
        "author": AUTHOR.public.hex(), "statement": STATEMENT.hex(), "index": INDEX,
        "inclusion": [{"size": n, "root": mth(LOG[:n]).hex(), "receipt": of_inclusion(n).hex()}
                      for n in (6, 7, 8, 13)],
        "consistency": [{"old": m, "old_root": mth(LOG[:m]).hex(), "size": n, "root": mth(LOG[:n]).hex(),
                         "receipt": of_consistency(m, n).hex()}
                        for m, n in ((1, 2), (4, 8), (5, 8), (6, 13), (8, 13))],
        "transparent": transparent(*both).hex(),
        "refused": refused_receipts(),
        "unproven": unproven(),
        "refused_statements": refused(
            ("no receipts", transparent()),
            ("without a receipts header", STATEMENT),
            ("byte after it", transparent(*both) + b"\0"),
            ("a receipt that is none", transparent(b"\xa0")),
        ),
    }

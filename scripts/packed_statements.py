"""Prints `path:line` for each statement of the given Python files that sets several variables.

A statement may swap values, or take one value apart. The tests of `tests/architecture` run this script.
"""

import ast
import sys
from pathlib import Path


def is_packed(target: ast.expr, value: ast.expr) -> bool:
    """Whether an assignment pairs several variables with several values, and is not a swap."""
    if not (isinstance(target, ast.Tuple | ast.List) and isinstance(value, ast.Tuple | ast.List)):
        return False
    names = [ast.unparse(part) for part in target.elts]
    is_swap = all(
        any(ast.unparse(node) in set(names) - {name} for node in ast.walk(part))
        for name, part in zip(names, value.elts, strict=False)
    )
    return len(value.elts) > 1 and not is_swap


def main() -> None:
    """Checks the files that the arguments name."""
    for path in sys.argv[1:]:
        for node in ast.walk(ast.parse(Path(path).read_bytes())):
            if isinstance(node, ast.Assign) and any(is_packed(it, node.value) for it in node.targets):
                print(f"{path}:{node.lineno}")


if __name__ == "__main__":
    main()

"""The training command without its extra, as in the environment of requirements-dev.txt."""

from precinto.training.__main__ import main


def test_the_command_says_how_to_install_the_extra(tmp_path, capsys):
    assert main(["train", str(tmp_path), "--out", str(tmp_path / "model")]) == 1
    error = capsys.readouterr().err
    assert "precinto[training]" in error
    assert "https://download.pytorch.org/whl/cpu" in error

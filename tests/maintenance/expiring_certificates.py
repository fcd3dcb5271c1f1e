"""Certificates that are installed in their holders' directories, and can expire within seconds."""
import math
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

from assent_testkit.certificates import Authority, Certificate
from assent_testkit.programs import assentctl

_OPENSSL_CA = """[ca]
default_ca = ca
database = index
serial = serial
new_certs_dir = .
default_md = sha256
copy_extensions = copy
policy = policy
[policy]
"""


def _asn1_time(seconds: float) -> str:
    return time.strftime("%y%m%d%H%M%SZ", time.gmtime(seconds))


class InstalledCertificate:
    def __init__(self, authority: Authority, role: str, name: str, *options: str) -> None:
        self.name = name
        self._authority, self._role = authority, role
        self._issued = authority.issue(role, name, *options)
        directory = authority.directory.with_name(f"{name}-tls")
        directory.mkdir()
        self.files = Certificate(*(shutil.copy(file, str(directory)) for file in self._issued))

    def renew(self) -> None:
        """The steps of "Renew certificates" in docs/operations/security.md."""
        assentctl("certs", self._role, str(self._authority.directory), self.name, "--force")
        shutil.copy(self._issued.cert_file, self.files.cert_file)
        shutil.copy(self._issued.key_file, self.files.key_file)

    def expire_in(self, seconds: float, age: float = 0) -> float:
        """Stands for the passing of a year, and returns the time of the expiry. OpenSSL signs the
        certificate again, because the shortest period of `assentctl certs` is a day."""
        expiry = math.ceil(time.time() + seconds)
        with tempfile.TemporaryDirectory() as directory:
            def openssl(*arguments: str) -> None:
                done = subprocess.run(["openssl", *arguments], cwd=directory, text=True,
                                      capture_output=True)
                assert done.returncode == 0, done.stderr

            Path(directory, "config").write_text(_OPENSSL_CA)
            Path(directory, "index").touch()
            openssl("x509", "-x509toreq", "-copy_extensions", "copy", "-in", self.files.cert_file,
                    "-key", self.files.key_file, "-out", "request")
            openssl("ca", "-batch", "-config", "config", "-rand_serial", "-preserveDN", "-notext",
                    "-cert", self.files.ca_file, "-keyfile", f"{self._authority.directory}/ca.key",
                    "-startdate", _asn1_time(time.time() - age), "-enddate", _asn1_time(expiry),
                    "-in", "request", "-out", "signed")
            shutil.copy(Path(directory, "signed"), self.files.cert_file)
        return expiry

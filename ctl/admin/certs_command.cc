#include "ctl/admin/certs_command.h"

#include <algorithm>

#include "ctl/certs/store.h"
#include "ctl/output/render_certs.h"

namespace assent::ctl {
namespace {

using certs::Role;

const char* Meaning(Role role) {
  switch (role) {
    case Role::kNode:
      return "Issue a certificate for a coordinator node (assentd)";
    case Role::kAgent:
      return "Issue a certificate for a participant agent (assent-agent); NAME is its agent_id";
    case Role::kClient:
      return "Issue a client certificate that names no role";
    case Role::kService:
      return "Issue a certificate for an application that runs transactions";
    case Role::kMonitor:
      return "Issue a certificate for a monitoring system";
    case Role::kOperator:
      return "Issue a certificate for an operator";
    case Role::kAdmin:
      return "Issue a certificate for an administrator of the policy and the members";
    case Role::kAuthority:
      break;
  }
  return "";
}

void DescribeIssue(OptionSet& all, Role role, CertsArguments& arguments) {
  OptionSet& issue = all.AddCommand(std::string(certs::RoleName(role)), Meaning(role));
  issue.AddArgument("dir", &arguments.directory, "CA directory").Path();
  issue.AddArgument("name", &arguments.name,
                    "Common name; the output files are NAME.pem and NAME.key");
  if (certs::IsServer(role)) {
    issue.Add(
        "host", &arguments.hosts,
        role == Role::kNode
            ? "Every host name and IP address used to connect to the node"
            : "The agent's host names and IP addresses; by default localhost, 127.0.0.1 and ::1");
  }
  issue.Add("uri", &arguments.uris, "URI SAN that identifies the holder, such as a SPIFFE ID");
  issue
      .Add("days", &arguments.days, "Validity period in days; without it, --force keeps the period")
      .Between(1, 36'500);
  issue.Add("force", &arguments.force,
            "Renew the existing certificate with this name and role, using a new key");
}

int DoInit(const CertsArguments& arguments, WallTime now, const Io& io) {
  auto files = certs::InitAuthority(arguments.directory, now);
  if (!files.ok()) return io.Fail(files.status());
  io.out << (io.json ? IssuedJson(*files)
                     : IssuedText("authority", *files) +
                           "Keep ca.key here and back it up securely: it can issue certificates. "
                           "Copy ca.pem to every machine.\n");
  return kExitOk;
}

int DoIssue(Role role, const CertsArguments& arguments, WallTime now, const Io& io) {
  auto files = certs::Issue(arguments.directory,
                            {.role = role,
                             .name = arguments.name,
                             .hosts = arguments.hosts,
                             .days = certs::Days(static_cast<int>(arguments.days)),
                             .uris = arguments.uris,
                             .keep_days = !arguments.days_given},
                            arguments.force, now);
  if (!files.ok()) return io.Fail(files.status());
  io.out << (io.json ? IssuedJson(*files) : IssuedText(std::string(certs::RoleName(role)), *files));
  return kExitOk;
}

int DoShow(const CertsArguments& arguments, WallTime now, const Io& io) {
  auto shown = certs::Show(arguments.path);
  if (!shown.ok()) return io.Fail(shown.status());
  io.out << (io.json ? CertificatesJson(*shown, now) : CertificatesText(*shown, now));
  bool all_good = true;
  for (const certs::Shown& file : *shown) {
    for (const certs::Facts& facts : file.certificates) {
      all_good = all_good && certs::AgeOf(facts.validity, now) == certs::Age::kValid;
    }
  }
  return all_good ? kExitOk : kExitNeedsOperator;
}

}  // namespace

void DescribeCerts(OptionSet& program, CertsArguments& arguments) {
  OptionSet& all = program.AddCommand("certs", "Create and inspect TLS certificates");
  all.AddCommand("init", "Create a certificate authority (CA)")
      .AddArgument("dir", &arguments.directory, "CA directory, created if missing")
      .Path();
  for (Role role : certs::kIssuedRoles) DescribeIssue(all, role, arguments);
  all.AddCommand("show", "Show certificate details and expiry")
      .AddArgument("path", &arguments.path, "A PEM file, or a directory of PEM files")
      .Path();
}

int RunCerts(std::string_view command, const CertsArguments& arguments, WallTime now,
             const Io& io) {
  if (command == "certs init") return DoInit(arguments, now, io);
  if (command == "certs show") return DoShow(arguments, now, io);
  for (Role role : certs::kIssuedRoles) {
    if (command.ends_with(certs::RoleName(role))) return DoIssue(role, arguments, now, io);
  }
  return kExitUsage;  // DescribeCerts knows no others.
}

}  // namespace assent::ctl

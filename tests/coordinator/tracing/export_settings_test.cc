// Precedence and encoding of the otlp_* options and the OTEL_* variables.
#include "coordinator/tracing/export_settings.h"

#include <gmock/gmock.h>
#include <sys/stat.h>

#include <map>

#include "tests/support/inputs/doc_page.h"
#include "tests/support/network/certificates.h"

namespace assent::coordinator {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class ExportSettingsTest : public testing::Test {
 protected:
  std::string& Otlp(const std::string& suffix) { return env_["OTEL_EXPORTER_OTLP_" + suffix]; }
  ExportSettings Resolve() {
    return ResolveExportSettings(options_, {{"service.name", "assentd"}}, [this](const char* name) {
      return env_.contains(name) ? env_[name].c_str() : nullptr;
    });
  }
  std::string Target() {
    const SpanExporterOptions exporter = Resolve().exporter;
    if (exporter.endpoint.empty()) return "off";
    const CollectorUrl url = ParseCollectorUrl(exporter.endpoint, exporter.path).value();
    return url.host + url.path;
  }
  void WriteHeaders(const std::string& text, mode_t mode = 0600) {
    options_.headers_file = dir_.File("headers");
    ASSERT_TRUE(test_support::WriteFile(options_.headers_file, text).ok());
    ASSERT_EQ(::chmod(options_.headers_file.c_str(), mode), 0);
  }

  TracingOptions options_{.endpoint = "https://a.example"};
  std::map<std::string, std::string> env_;
  test_support::TempDir dir_;
};

TEST_F(ExportSettingsTest, EndpointPrecedenceAndPaths) {
  options_ = {};
  EXPECT_EQ(Target(), "off");
  Otlp("ENDPOINT") = "https://b.example/base/";
  Otlp("TRACES_ENDPOINT") = "";
  EXPECT_EQ(Target(), "b.example/base/v1/traces");
  Otlp("TRACES_ENDPOINT") = "https://c.example";
  EXPECT_EQ(Target(), "c.example/");
  Otlp("TRACES_ENDPOINT") = "https://c.example/spans/";
  EXPECT_EQ(Target(), "c.example/spans/");
  for (const auto& [name, value] : KeyValues{{"OTEL_SDK_DISABLED", "TRUE"},
                                             {"OTEL_TRACES_EXPORTER", "none"},
                                             {"OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"}}) {
    env_[name] = value;
    options_ = {};
    EXPECT_EQ(Target(), "off") << name;
    options_.endpoint = "https://a.example";
    EXPECT_EQ(Target(), "a.example/v1/traces") << name;
    env_.erase(name);
  }
}

TEST_F(ExportSettingsTest, TheDocumentedHeaderFormsAgree) {
  const auto blocks = test_support::DocBlocks("docs/operations/tracing.md");
  const KeyValues expected{{"authorization", "Bearer c2VjcmV0=="}, {"x-scope-orgid", "shop,eu"}};
  const std::string line = test_support::OfLanguage(blocks, "ini").at(0).text;
  env_[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
  EXPECT_EQ(Resolve().exporter.request.headers, expected);
  Otlp("TRACES_HEADERS") = " key = a+b ,";
  EXPECT_EQ(Resolve().exporter.request.headers, (KeyValues{{"key", "a+b"}}));

  std::string text = test_support::OfLanguage(blocks, "text").at(0).text;
  test_support::ReplaceAll("\n", " \r\n", &text);
  WriteHeaders("\xEF\xBB\xBF" + text);
  EXPECT_EQ(ReadHeadersFile(Resolve().exporter.request.headers_file).value(), expected);
}

TEST_F(ExportSettingsTest, CredentialsStayWithTheirCollector) {
  Otlp("HEADERS") = "key=secret";
  Otlp("ENDPOINT") = "https://b.example";
  EXPECT_THAT(Resolve().exporter.request.headers, IsEmpty());
  EXPECT_THAT(Resolve().warnings, ElementsAre(HasSubstr("does not name the host")));
}

TEST_F(ExportSettingsTest, TheServiceNameOverridesResourceAttributes) {
  env_["OTEL_RESOURCE_ATTRIBUTES"] = "city=K%C3%B6ln,service.name=one";
  EXPECT_EQ(Resolve().exporter.resource, (KeyValues{{"city", "Köln"}, {"service.name", "one"}}));
  env_["OTEL_SERVICE_NAME"] = "t%20o";
  EXPECT_EQ(Resolve().exporter.resource, (KeyValues{{"city", "Köln"}, {"service.name", "t%20o"}}));
}

TEST_F(ExportSettingsTest, TransportVariables) {
  const auto paths = test_support::PathsOf(test_support::TestCertificates(), "client");
  Otlp("CERTIFICATE") = paths.ca_file;
  Otlp("CLIENT_CERTIFICATE") = paths.cert_file;
  Otlp("TRACES_CLIENT_KEY") = paths.key_file;
  Otlp("COMPRESSION") = "GZIP";
  Otlp("TIMEOUT") = "250";
  const SpanExporterOptions exporter = Resolve().exporter;
  EXPECT_EQ(exporter.request.tls.ca_file, paths.ca_file);
  EXPECT_EQ(exporter.request.tls.cert_file, paths.cert_file);
  EXPECT_EQ(exporter.request.tls.key_file, paths.key_file);
  EXPECT_TRUE(exporter.request.gzip);
  EXPECT_EQ(exporter.answer_within.count(), 250);
}

TEST_F(ExportSettingsTest, ABadVariableIsAWarningWithoutSecrets) {
  options_ = {};
  for (const auto& [suffix, value] : KeyValues{{"HEADERS", "secret"},
                                               {"HEADERS", "a=secret%2"},
                                               {"HEADERS", "a=secret%0D%0Ab: c"},
                                               {"HEADERS", "Authorization: secret=="},
                                               {"HEADERS", "Content-Length=1"},
                                               {"ENDPOINT", "https://me:secret@a.example"},
                                               {"ENDPOINT", "http://a.example"},
                                               {"CERTIFICATE", dir_.File("missing")},
                                               {"TIMEOUT", "10s"},
                                               {"COMPRESSION", "zstd"},
                                               {"PROTOCOL", "http/protobuf"}}) {
    env_.clear();
    Otlp("ENDPOINT") = "https://a.example";
    Otlp(suffix) = value;
    const ExportSettings settings = Resolve();
    EXPECT_THAT(settings.problems, IsEmpty()) << value;
    EXPECT_THAT(settings.exporter.request.headers, IsEmpty()) << value;
    EXPECT_THAT(settings.warnings,
                ElementsAre(AllOf(HasSubstr("OTLP_" + suffix), Not(HasSubstr("secret")))))
        << value;
  }
}

TEST_F(ExportSettingsTest, ABadOptionIsAnErrorWithoutSecrets) {
  WriteHeaders("a: b\nkey=secret\n");
  EXPECT_THAT(Resolve().problems,
              ElementsAre(AllOf(HasSubstr("line 2"), Not(HasSubstr("secret")))));
  WriteHeaders("a: b\n", 0644);
  EXPECT_THAT(Resolve().problems, ElementsAre(HasSubstr("chmod")));
  options_.headers_file = "";
  options_.tls.cert_file =
      test_support::PathsOf(test_support::TestCertificates(), "client").cert_file;
  EXPECT_THAT(Resolve().problems, ElementsAre(HasSubstr("without otlp_tls_key_file")));
  options_.endpoint = "";
  EXPECT_THAT(Resolve().problems, ElementsAre(HasSubstr("otlp_endpoint is empty")));
}

}  // namespace
}  // namespace assent::coordinator

package progress

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSettingsOfBuildsAreSources(t *testing.T) {
	folder := t.TempDir()
	for name, want := range map[string]bool{
		"pom.xml": true, "chat.csproj": true, "build.gradle": true, "build.gradle.kts": true, "CMakeLists.txt": true,
		"log.txt": false, "dependency-reduced-pom.xml": false,
	} {
		err := os.WriteFile(filepath.Join(folder, name), nil, 0o600)
		if _, got := scan(folder)[name]; err != nil || got != want {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}
